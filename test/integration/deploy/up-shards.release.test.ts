/* `holdfast up --shards` on a directory that has another number of shards, or sentinels. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { freePort, freePorts } from '../../support/free-port.ts'
import { directory, holdfast, launch } from '../cli/tool.ts'
import { up } from './running-up.ts'

const PASSWORD = 'pass-of-default'
const env = { HOLDFAST_PASSWORD: PASSWORD }
const QUICK = '--set=warm-up=no'
const KEYS = Array.from({ length: 200 }, (_, n) => `key:${n}`)

function connect(port: number, db = 0): Redis {
  const redis = new Redis({ port, db, host: '127.0.0.1', password: PASSWORD, retryStrategy: null })
  onTestFinished(() => redis.disconnect())
  return redis
}

async function fill(port: number): Promise<void> {
  const redis = connect(port)
  await Promise.all(KEYS.map(key => redis.set(key, key)))
  await connect(port, 1).rpush('jobs', 'a', 'b')
}

async function expectData(port: number): Promise<void> {
  expect(await connect(port).mget(KEYS)).toEqual(KEYS)
  expect(await connect(port, 1).lrange('jobs', 0, -1)).toEqual(['a', 'b'])
}

/** A program that is ended with the test. */
function running(child: ReturnType<typeof spawn>) {
  let said = ''
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', text => (said += text))
  const ended = once(child, 'close').then(([code]) => ({ code, said }))
  const stop = () => {
    child.kill('SIGINT')
    return ended
  }
  onTestFinished(async () => void (await stop()))
  const until = async (text: string): Promise<void> => {
    await expect.poll(() => child.exitCode !== null || said.includes(text), { timeout: 240_000 }).toBe(true)
    expect(said).toContain(text)
  }
  return { until, stop, said: () => said }
}

test('a cluster grows through an interruption, and shrinks while its URL serves', async () => {
  const url = await freePort()
  const ports = ['--port', await freePorts(6), '--bus-port', await freePorts(6), '--proxy-port', url]
  const begin = (...flags: string[]) =>
    running(launch(['up', '--data', 'resized', ...flags], { timeoutMs: 600_000 }).child)
  const slotCounts = async () => {
    const { shards } = JSON.parse((await holdfast('status', '--data', 'resized', '--json')).out).cluster
    return shards.map(({ slotCount }) => slotCount)
  }
  const stop = await up('resized', ['--shards', 1, ...ports, QUICK], env)
  await fill(url)
  await stop()

  const interrupted = begin('--shards', '2')
  await interrupted.until('slots have moved')
  await interrupted.stop()
  const resumed = begin()
  await resumed.until('stops everything')
  expect(await slotCounts()).toEqual([8192, 8192])
  await expectData(url)
  await resumed.stop()

  const shrinking = begin('--shards', '1')
  await shrinking.until('Applications connect')
  const redis = connect(url)
  let writes = 0
  // Its slot is one of the second shard.
  while (!/stops everything|not been changed/.test(shrinking.said())) {
    expect(await redis.incr('a')).toBe(++writes)
    await new Promise(resolve => setTimeout(resolve, 20))
  }
  expect(await redis.incr('a')).toBe(writes + 1)
  expect(await slotCounts()).toEqual([16384])
  await expectData(url)
  const left = ['node-3', 'node-4', 'shards-wanted'].filter(name =>
    existsSync(join(directory, 'resized', name)),
  )
  expect(left).toEqual(['node-3'])
})

test('the commands that it offers move the data of an appliance with sentinels', async () => {
  const [oldUrl, newUrl] = [await freePort(), await freePort()]
  const old = ['-p', await freePorts(3), '-s', await freePorts(3), '--proxy-port', oldUrl, QUICK]
  await (await up('my data', old, env))()
  const ports = ['--port', await freePorts(3), '--bus-port', await freePorts(3), '--proxy-port', newUrl]
  const offer = await holdfast('up', '--data', 'my data', '--shards', 1, ...ports, QUICK)
  expect(offer).toMatchObject({ code: 1, err: expect.stringContaining('export HOLDFAST_PASSWORD') })
  const commands = [...offer.err.matchAll(/^ {5}(\S.*)$/gm)].map(([, line]) => line!)
  expect(commands).toHaveLength(4)
  const paste = (line: string) => {
    const PATH = `${join(directory, '.bin')}:${process.env.PATH}`
    const child = spawn('sh', ['-c', `exec env ${line}`], {
      cwd: directory,
      env: { ...env, PATH, HOLDFAST_TIMEOUT: '60' },
    })
    return running(child)
  }
  await paste(commands[0]!).until('stops everything')
  const check = paste(commands[1]!)
  await check.until('Watching')
  await fill(oldUrl)
  expect(await check.stop()).toMatchObject({ code: 0 })
  await paste(commands[2]!).until('stops everything')
  const copy = paste(commands[3]!)
  await copy.until('To cut over')
  expect(await copy.stop()).toMatchObject({ code: 0, said: expect.stringContaining('Equal: 201 keys') })
  await expectData(newUrl)
})
