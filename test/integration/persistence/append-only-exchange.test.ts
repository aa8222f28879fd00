/* Append only files from Redis loaded here, and ours loaded in Redis. */

import { execFile } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { until as untilSeen } from '../../support/appliance.ts'
import { node, program } from '../../support/programs.ts'
import { type ServerProcess, startHoldfast, startRedis } from '../../support/servers.ts'
import { ask, directory, directoryOfEachTest, fill, ON, part, parts, until } from './append-only-fixture.ts'
import { digest } from './saving-fixture.ts'

directoryOfEachTest()

test.each(['yes', 'no'])('what it wrote is loaded, with aof-use-rdb-preamble %s', async preamble => {
  const args = [...ON, '--aof-use-rdb-preamble', preamble, '--aof-timestamp-enabled', preamble]
  const theirs = await startRedis({ directory, args })
  await fill(theirs)
  await ask(theirs, 'BGREWRITEAOF')
  await until(theirs, 'aof_rewrite_in_progress', '0')
  await until(theirs, 'aof_last_bgrewrite_status', 'ok')
  const client = await theirs.connect()
  await client.pipeline([
    ['SELECT', 2],
    ['SET', 'after', 1],
    ['MULTI'],
    ['RPUSH', 'after list', 1, 2],
    ['LMOVE', 'after list', 'other list', 'LEFT', 'RIGHT'],
    ['EXEC'],
  ])
  client.close()
  const whole = await digest(theirs)
  await theirs.kill9()
  const ours = await startHoldfast({ directory, args: ON })
  expect(await digest(ours)).toBe(whole)
})

test.each([0, 15, 500])('Redis goes on with our file less %i bytes, and we with that', async lost => {
  const ours = await startHoldfast({ directory, args: ON })
  const client = await ours.connect()
  await client.pipeline([
    ['SET', 'a', 1],
    ['SET', 'b', 'x'.repeat(1000)],
  ])
  client.close()
  await ours.kill9()
  const file = part('appendonly.aof.1.incr.aof')
  const bytes = readFileSync(file)
  // As after a loss of power, the checksum file does not know the torn write.
  if (lost > 0) rmSync(join(directory, 'appendonlydir.seal'))
  writeFileSync(file, bytes.subarray(0, bytes.length - lost))
  const theirs = await startRedis({ directory, args: ON })
  await ask(theirs, 'SET', 'c', 1)
  const whole = await digest(theirs)
  await theirs.kill9()
  expect(await digest(await startHoldfast({ directory, args: ON }))).toBe(whole)
})

/** Waits for the next second and returns it. */
async function nextSecond(): Promise<number> {
  const now = Math.floor(Date.now() / 1000)
  await untilSeen(
    'the next second',
    () => Promise.resolve(Math.floor(Date.now() / 1000)),
    second => second > now,
  )
  return now + 1
}

test('commands and times as we write them redis-server loads, and redis-check-aof cuts off', async () => {
  const args = [...ON, '--aof-use-rdb-preamble', 'no', '--aof-timestamp-enabled', 'yes']
  // As in a primary's file, commands that only replicas need are in the file too.
  const ours = await startHoldfast({ directory, args: [...args, '--repl-ping-replica-period', '1'] })
  const replica = await startRedis({ args: ['--replicaof', '127.0.0.1', String(ours.port)] })
  await until(replica, 'master_link_status', 'up')
  await fill(ours)
  await ask(ours, 'SETRANGE', 'longer', 300_000, 'x')
  await ask(ours, 'BGREWRITEAOF')
  await until(ours, 'aof_rewrite_in_progress', '0')
  await ask(ours, 'PUBLISH', 'channel', 'message')
  await fill(ours)
  const logged = (): string => readFileSync(part('appendonly.aof.2.incr.aof'), 'latin1')
  const untilLogged = (word: string): Promise<string> =>
    untilSeen(
      `${word} in the file`,
      () => Promise.resolve(logged()),
      text => text.includes(word),
    )
  await untilLogged('PING')
  const then = await digest(ours)
  const second = await nextSecond()
  await ask(ours, 'SET', 'later', 1)
  // Only a WAIT that has to wait sends GETACK, and the one replica may have acknowledged already.
  await ask(ours, 'WAIT', 2, 1)
  await untilLogged('GETACK')
  const whole = await digest(ours)
  await ours.kill9()
  await replica.stop()
  expect(parts()).toContain('appendonly.aof.2.base.aof')
  expect(logged()).toContain('PUBLISH')
  const times = Array.from(logged().matchAll(/^#TS:(\d+)/gm), ([, time]) => Number(time))
  expect(times.at(-1)).toBeGreaterThanOrEqual(second)
  const theirs = await startRedis({ directory, args })
  expect(await digest(theirs)).toBe(whole)
  await theirs.kill9()
  await ours.start()
  expect(await digest(ours)).toBe(whole)
  await ours.kill9()
  const cut = ['--truncate-to-timestamp', String(second - 1), part('appendonly.aof.manifest')]
  const { stdout } = await promisify(execFile)('redis-check-aof', cut)
  expect(stdout).toContain(`Successfully truncated AOF appendonly.aof.2.incr.aof to timestamp ${second - 1}`)
  await theirs.start()
  expect(await digest(theirs)).toBe(then)
  await theirs.kill9()
  // Otherwise it would wait for the replica that has the later writes.
  await promisify(execFile)(node, [program('server'), '--check-aof', '--accept-edits', cut[2]])
  await ours.start()
  expect(await digest(ours)).toBe(then)
})

test('what we wrote it loads', async () => {
  const ours = await startHoldfast({ directory, args: ON })
  await fill(ours)
  await ask(ours, 'BGREWRITEAOF')
  await until(ours, 'aof_rewrite_in_progress', '0')
  await ask(ours, 'RPUSH', 'after', 1, 2, 3)
  await fill(ours)
  const whole = await digest(ours)
  await until(ours, 'aof_buffer_length', '0')
  await ours.kill9()
  const theirs = await startRedis({ directory, args: ON })
  expect(await digest(theirs)).toBe(whole)
  await ask(theirs, 'SET', 'theirs', 1)
  const again = await digest(theirs)
  await theirs.kill9()
  await ours.start()
  expect(await digest(ours)).toBe(again)
})

test('the single file of an older Redis is moved to its place', async () => {
  const theirs = await startRedis({ directory, args: ON })
  await fill(theirs)
  const whole = await digest(theirs)
  await theirs.kill9()
  const old = ['1.base.rdb', '1.incr.aof'].map(name => readFileSync(part(`appendonly.aof.${name}`)))
  rmSync(join(directory, 'appendonlydir'), { recursive: true })
  writeFileSync(join(directory, 'appendonly.aof'), Buffer.concat(old))
  const ours = await startHoldfast({ directory, args: ON })
  expect(await digest(ours)).toBe(whole)
  expect(parts()).toEqual(['appendonly.aof', 'appendonly.aof.1.incr.aof', 'appendonly.aof.manifest'])
  expect(readFileSync(part('appendonly.aof.manifest'), 'latin1')).toBe(
    'file appendonly.aof seq 1 type b\nfile appendonly.aof.1.incr.aof seq 1 type i\n',
  )
  await ask(ours, 'BGREWRITEAOF')
  await until(ours, 'aof_rewrite_in_progress', '0')
  await ours.kill9()
  await ours.start()
  expect(await digest(ours)).toBe(whole)
})

test('scripts as Redis before 7 logged them are run, on a replica too', async () => {
  const command = (...words: string[]): string =>
    `*${words.length}\r\n${words.map(word => `$${word.length}\r\n${word}\r\n`).join('')}`
  const byDigest = "return redis.call('SADD', KEYS[1], 'x')"
  const log = [
    command('SELECT', '0'),
    command('EVAL', "redis.call('SET', KEYS[1], ARGV[1])", '1', 'n', '40'),
    command('MULTI'),
    command('EVAL', "redis.call('SELECT', 1) redis.call('RPUSH', KEYS[1], 'a', 'b')", '1', 'l'),
    command('INCR', 'n'),
    command('EXEC'),
    command('SCRIPT', 'LOAD', byDigest),
    command('EVALSHA', createHash('sha1').update(byDigest).digest('hex'), '1', 's'),
    // The script takes longer than busy-reply-threshold, but the commands after it are still loaded in order.
    command('EVAL', "for i = 1, 200000 do redis.call('INCR', 'm') end redis.call('INCR', 'n')", '0'),
    command('APPEND', 'n', '!'),
  ].join('')
  writeFileSync(join(directory, 'appendonly.aof'), log)
  const theirs = await startRedis({ directory, args: ON })
  const whole = await digest(theirs)
  await theirs.kill9()
  const slow = ['--busy-reply-threshold', '1']
  for (const role of [[], ['--replicaof', '127.0.0.1', '1']]) {
    rmSync(join(directory, 'appendonlydir'), { recursive: true })
    writeFileSync(join(directory, 'appendonly.aof'), log)
    const ours = await startHoldfast({ directory, args: [...ON, ...slow, ...role] })
    expect(await ask(ours, 'GET', 'n')).toBe('42!')
    expect(await digest(ours)).toBe(whole)
    await ours.kill9()
  }
})

test('INFO names the same fields, in the same order', async () => {
  const fields = async (server: ServerProcess): Promise<string[]> => {
    const text = String(await ask(server, 'INFO', 'persistence'))
    const names = text.split('\r\n').map(line => line.split(':')[0]!)
    // Only Holdfast skips keys and looks for damage.
    return names.filter(name => !/^(rdb_last_load_keys_skipped$|damage_|scrub_)/.test(name))
  }
  const [ours, theirs] = [await startHoldfast({ args: ON }), await startRedis({ args: ON })]
  expect(await fields(ours)).toEqual(await fields(theirs))
  for (const server of [ours, theirs]) await ask(server, 'CONFIG', 'SET', 'appendonly', 'no')
  expect(await fields(ours)).toEqual(await fields(theirs))
})

test('redis-server passes over the graphs of a search index, in a full sync and in a base', async () => {
  const ours = await startHoldfast({ directory, args: ON })
  await ask(ours, ...'FT.CREATE i SCHEMA v VECTOR HNSW 6 TYPE UINT8 DIM 3 DISTANCE_METRIC L2'.split(' '))
  const client = await ours.connect()
  await client.pipeline(Array.from({ length: 500 }, (_, n) => ['HSET', `k${n}`, 'v', 100 + n]))
  client.close()
  const whole = await digest(ours)
  const replica = await startRedis({ args: ['--replicaof', '127.0.0.1', String(ours.port)] })
  await until(replica, 'master_link_status', 'up')
  expect(await digest(replica)).toBe(whole)
  await ask(ours, 'BGREWRITEAOF')
  await until(ours, 'aof_rewrite_in_progress', '0')
  await ours.kill9()
  const base = join(directory, 'appendonlydir', 'appendonly.aof.2.base.rdb')
  expect(readFileSync(base).includes('holdfast-graph')).toBe(true)
  expect(await digest(await startRedis({ directory, args: ON }))).toBe(whole)
})
