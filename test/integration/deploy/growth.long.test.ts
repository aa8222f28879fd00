/* `holdfast up --shards` on an appliance with sentinels, while real libraries use its URL. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue, Worker } from 'bullmq'
import { Redis } from 'ioredis'
import { expect, onTestFinished, test } from 'vitest'
import { freePort, freePorts } from '../../support/free-port.ts'
import { directory, launch } from '../cli/tool.ts'
import { up } from './running-up.ts'

const env = { HOLDFAST_PASSWORD: 'a-password-of-default' }
const PATIENCE = { timeout: 120_000 }

test('it moves to shards behind its URL, after a run that is killed has left no trace', async () => {
  const [data, port] = [join(directory, 'data'), await freePort()]
  const line = ['-p', await freePorts(3), '-s', await freePorts(3), '--proxy-port', port, '--set=warm-up=no']
  const stop = await up('data', line, env)
  const start = (...words: (string | number)[]) => launch(words, { env, timeoutMs: 300_000 })
  const run = (...words: (string | number)[]) => start(...words).ended
  const connection = { host: '127.0.0.1', port, password: env.HOLDFAST_PASSWORD }
  const troubles: unknown[] = []
  const connect = () => {
    const redis = new Redis(connection).on('reconnecting', () => troubles.push('closed'))
    onTestFinished(() => redis.disconnect())
    return redis
  }
  const [cache, listener] = [connect(), connect()]
  await cache.set('flushed', 'back')
  await cache.flushall()
  await cache.set('early', 'first')
  await sleep(1500)
  const moment = new Date().toISOString()
  await sleep(1500)
  await cache.set('early', 'second')

  const heard: number[] = []
  await listener.on('message', (_, text) => heard.push(Number(text))).subscribe('news')
  const worked: number[] = []
  const options = { connection: { ...connection, db: 1 } }
  const queue = new Queue('jobs', options).on('error', error => troubles.push(error))
  const worker = new Worker('jobs', async job => void worked.push(job.data), options)
  worker.on('error', error => troubles.push(error))
  let [rounds, isOver] = [0, false]
  onTestFinished(() => void (isOver = true))
  const application = (async () => {
    for (; !isOver; rounds++, await sleep(20)) {
      if ((await cache.incr('visits')) !== rounds + 1) troubles.push(`visit ${rounds}`)
      await Promise.all([cache.setex(`page:${rounds}`, 600, 'x'), cache.publish('news', `${rounds}`)])
      await queue.add('job', rounds)
    }
  })().catch(error => troubles.push(error))

  const before = readdirSync(data, { recursive: true }).filter(name => !String(name).includes('/', 8))
  const grow = [
    'up',
    '--shards',
    2,
    '--port',
    await freePorts(6),
    '--bus-port',
    await freePorts(6),
    '--watch',
    1,
  ]
  const killed = start(...grow)
  await expect.poll(() => existsSync(join(data, 'node-6', 'pid')) || killed.said.err, PATIENCE).toBe(true)
  killed.child.kill('SIGKILL')
  await expect.poll(() => stop.said.out, PATIENCE).toContain('the move to shards is dropped')
  expect(readdirSync(data, { recursive: true }).filter(name => !String(name).includes('/', 8))).toEqual(
    before,
  )

  const grown = await run(...grow)
  expect(grown).toMatchObject({ code: 0, out: expect.stringContaining('has 2 shards now') })
  expect(grown.out).not.toContain('do not use the URL')
  const atSwitch = rounds
  await expect.poll(() => troubles.length > 0 || rounds > atSwitch + 20, PATIENCE).toBe(true)
  isOver = true
  await application
  expect(troubles).toEqual([])
  const all = Array.from({ length: rounds }, (_, n) => n)
  await expect.poll(() => [heard, worked], PATIENCE).toEqual([all, all])
  await Promise.all([worker.close(), queue.close()])
  expect([await cache.dbsize(), await cache.info('cluster')]).toEqual([
    rounds + 2,
    expect.stringContaining('holdfast_shards:2'),
  ])

  expect(await run('restore', '--before-flush', '--merge', '--partial')).toMatchObject({ code: 0 })
  expect(await run('restore', '--at', moment, '--match', 'early')).toMatchObject({ code: 0 })
  expect(await cache.mget('flushed', 'early')).toEqual(['back', 'first'])

  // The proxy that has run all along follows a new secret of the nodes, and so does one that starts anew.
  const rotated = await launch(['rotate-password'], {
    env: { ...env, HOLDFAST_NEW_PASSWORD: 'another-password' },
  }).ended
  expect(rotated).toMatchObject({ code: 0 })
  await expect.poll(() => run('status'), { ...PATIENCE, interval: 2000 }).toMatchObject({ code: 0 })
  process.kill(Number(readFileSync(join(data, 'proxy', 'pid'), 'utf8')), 'SIGKILL')
  await expect.poll(() => cache.get('visits').catch(String), PATIENCE).toBe(`${rounds}`)
  await stop()
  await up('data', line, env)
  expect(await connect().get('visits')).toBe(`${rounds}`)
}, 600_000)
