/* redis.set_repl chooses whether a write reaches the append only file, the replicas, both or none. */
import { expect, test } from 'vitest'
import type { RawClient } from '../../support/raw-client.ts'
import { show } from '../../support/reply.ts'
import { startHoldfast } from '../../support/servers.ts'
import { directoriesOfEachTest } from '../persistence/saving-fixture.ts'
import { NO_PINGS } from './replication-fixture.ts'

const newDirectory = directoriesOfEachTest()

/** Each target gets a write in two databases, in every order of two targets, and a long one. */
const SCRIPT = `local targets = {'NONE', 'AOF', 'REPLICA', 'ALL'}
  local function write(target, ...) redis.set_repl(redis['REPL_' .. target]) redis.call(...) end
  for db = 0, 1 do
    redis.call('select', db)
    for _, first in ipairs(targets) do
      for _, second in ipairs(targets) do write(first, 'incr', first) write(second, 'incr', second) end
      write(first, 'set', 'long' .. first, ('x'):rep(600000), 'ex', 1000)
    end
  end`

async function contents(client: RawClient): Promise<string[]> {
  const count = `local found = {}
    for _, target in ipairs({'NONE', 'AOF', 'REPLICA', 'ALL'}) do
      found[#found + 1] = (redis.call('get', target) or '-') .. '/' .. redis.call('strlen', 'long' .. target)
    end
    return table.concat(found, ' ')`
  const replies = await client.pipeline(
    [0, 1].flatMap(db => [
      ['SELECT', db],
      ['EVAL', count, 0],
    ]),
  )
  return [show(replies[1]!), show(replies[3]!)]
}

async function offsetOf(client: RawClient): Promise<number> {
  return Number(/master_repl_offset:(\d+)/.exec(show(await client.send('INFO', 'replication')))![1])
}

test.each(['always', 'everysec'])('with appendfsync %s', async appendfsync => {
  const directory = newDirectory()
  const args = ['--appendonly', 'yes', '--appendfsync', appendfsync, '--aof-timestamp-enabled', 'yes']
  args.push('--repl-diskless-sync-delay', '0', ...NO_PINGS)
  const primary = await startHoldfast({ directory, args })
  const replica = await startHoldfast({ args: ['--replicaof', '127.0.0.1', String(primary.port)] })
  const [writer, reader] = [await primary.connect({ patienceMs: 60_000 }), await replica.connect()]
  await writer.send('SET', 'first', 1)
  await expect.poll(async () => show(await reader.send('GET', 'first'))).toBe('$1')

  await writer.send('EVAL', SCRIPT, 0)
  await writer.send('EVAL', "redis.set_repl(redis.REPL_AOF) redis.call('incr', 'AOF')", 0)
  await writer.send('INCR', 'ALL')
  await expect
    .poll(() => contents(reader))
    .toEqual(['$-/0 -/0 8/600000 9/600000', '$-/0 -/0 8/600000 8/600000'])
  await writer.send('WAITAOF', 1, 0, 0)
  const offset = await offsetOf(writer)
  await primary.kill9()

  const restarted = await (await startHoldfast({ directory, args })).connect()
  expect(await contents(restarted)).toEqual(['$-/0 9/600000 -/0 9/600000', '$-/0 8/600000 -/0 8/600000'])
  expect(await offsetOf(restarted)).toBe(offset)
})
