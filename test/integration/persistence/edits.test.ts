/* The ways out that a refused start names. */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { node, program } from '../../support/programs.ts'
import { startHoldfast } from '../../support/servers.ts'
import { ask, directory, directoryOfEachTest, ON, part } from './append-only-fixture.ts'
import { shutDown } from './saving-fixture.ts'

directoryOfEachTest()

const INCR = 'appendonly.aof.1.incr.aof'

function check(...flags: string[]) {
  const args = [program('server'), '--check-aof', ...flags, part('appendonly.aof.manifest')]
  return spawnSync(node, args, { input: 'y\n' }).status
}

const checkTool = () => spawnSync(node, [program('cli'), 'check', directory], { encoding: 'utf8' })

function edit(from: string, to: string) {
  writeFileSync(part(INCR), readFileSync(part(INCR), 'latin1').replace(from, to), 'latin1')
}

test('an edit is refused until it is accepted, and damage until it is cut off', async () => {
  const server = await startHoldfast({ directory, args: ON })
  await ask(server, 'SET', 'first', 'x'.repeat(70_000))
  await ask(server, 'FLUSHALL')
  await ask(server, 'SET', 'balance', 'EUR-1000')
  await shutDown(server)
  edit('*1\r\n$8\r\nFLUSHALL\r\n', '')
  await expect(server.start()).rejects.toThrow('check --accept-edits')
  expect([check(), check('--accept-edits'), check('--accept-edits')]).toEqual([1, 0, 0])
  await server.start()
  expect(await ask(server, 'EXISTS', 'first', 'balance')).toBe(2)

  await server.kill9()
  expect(checkTool().status).toBe(0)
  edit('EUR-1000', 'EUR-9000')
  expect(checkTool()).toMatchObject({ status: 2, stdout: expect.stringContaining('is damaged at byte') })
  await expect(server.start()).rejects.toThrow('check --fix')
  expect(check('--fix')).toBe(0)
  await server.start()
  expect(await ask(server, 'KEYS', '*')).toEqual(['first'])
})

test('damage is not cut off within a transaction that has several checksums', async () => {
  const server = await startHoldfast({ directory, args: ON })
  // Only beside a replica does the file differ from the log.
  await startHoldfast({ args: ['--replicaof', '127.0.0.1', String(server.port)] })
  await ask(server, 'SET', 'first', '1')
  await ask(server, 'WAIT', '1', '0')
  const script = `redis.call('SET', 'a', 1) redis.set_repl(redis.REPL_AOF) redis.call('SET', 'b', 1)
    redis.set_repl(redis.REPL_ALL) redis.call('SET', 'balance', 'EUR-1000')`
  await ask(server, 'EVAL', script, '0')
  await server.kill9()
  expect(readFileSync(part(INCR), 'latin1')).toMatch(/MULTI.*#CRC.*EXEC/s)
  edit('EUR-1000', 'EUR-9000')
  expect([check('--fix'), check()]).toEqual([0, 0])
  expect(readFileSync(part(INCR), 'latin1').match(/first|MULTI/g)).toEqual(['first'])
})
