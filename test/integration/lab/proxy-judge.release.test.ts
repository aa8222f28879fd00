// The applications of `make lab PART=proxy` complain when their data is tampered with, even at the last moment.
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { until } from '../../lab/clock.ts'
import type { Host } from '../../lab/network.ts'
import { Application } from '../../lab/proxy/applications.ts'
import { complaintsOf } from '../../lab/proxy/part.ts'
import { plain } from '../../support/reply.ts'
import { scratchDirectory } from '../../support/scratch.ts'
import { startHoldfast } from '../../support/servers.ts'

/** Returns when the application works. */
async function start(name: 'ioredis' | 'scans' | 'counters') {
  const server = await startHoldfast()
  const [url, directory] = [`redis://127.0.0.1:${server.port}`, scratchDirectory('holdfast-test-judge-')]
  const children: ChildProcess[] = []
  onTestFinished(async () => {
    for (const child of children) child.kill('SIGKILL')
    await server.stop()
    rmSync(directory, { recursive: true })
  })
  const host = {
    spawn([program, ...args]: readonly string[], options: SpawnOptions): ChildProcess {
      children.push(spawn(program, args, options))
      return children.at(-1)!
    },
    connections: () => new Set(),
  }
  const application = new Application(name, host as Host, [url, url], directory, 1)
  const ask = async (line: string) => plain(await server.send(...line.split(' ')))
  await until(() => (application.hasWorkedSince(0) ? undefined : `${name} has run no job`))
  expect(complaintsOf(await application.finish())).toEqual([])
  return { application, ask }
}

test('a write that is applied twice, and a job that is taken away', async () => {
  const { application, ask } = await start('ioredis')
  await ask('INCR {ioredis}:count')
  await ask('BLPOP {ioredis}:list 0')
  await ask('RPUSH {ioredis}:list 1')
  await expect
    .poll(async () => complaintsOf(await application.finish(0)))
    .toEqual(['ioredis: 1 miscounted', 'ioredis: 1 lost', 'ioredis: 1 repeated'])
})

test('a counter that is lost, and one that is raised twice', async () => {
  const { application, ask } = await start('counters')
  const [lost, doubled] = (await ask('KEYS *:count')) as string[]
  await ask(`DEL ${lost}`)
  await ask(`INCR ${doubled}`)
  const errors = (await application.finish()).errors.join('\n')
  for (const key of [lost, doubled]) expect(errors).toContain(key)
})

test('a member that is hidden from each kind of scan, though the number of keys stays', async () => {
  const { application, ask } = await start('scans')
  await ask('RENAME member:7 member:other')
  for (const words of ['SREM set', 'HDEL hash', 'ZREM zset']) await ask(`${words} member:7`)
  const missed = ['SCAN', 'SSCAN', 'HSCAN', 'ZSCAN', 'KEYS'].map(command => `error ${command} has missed 1`)
  const { errors } = await application.finish()
  expect(new Set(errors)).toEqual(new Set([...missed, 'error KEYS has found 1 too many']))
  expect((await application.finish(0)).errors).toContain('error the last SCAN has not ended')
})
