/* Files that one server saves and the other one loads: ours in redis-server, and the other way round. */
import { execFile } from 'node:child_process'
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { beforeAll, describe, expect, test } from 'vitest'
import {
  ask,
  contents,
  directoriesOfEachTest,
  fillAll,
  info,
  saved,
  shutDown,
} from '../integration/persistence/saving-fixture.ts'
import { until } from '../support/appliance.ts'
import { type ServerProcess, startHoldfast, startRedis } from '../support/servers.ts'
import { small } from './streams/thresholds.ts'

const run = promisify(execFile)
const newDirectory = directoriesOfEachTest()

/**
 * Fills one server, makes it save, and compares its data with what the other one has `loaded` from the file.
 */
async function expectSame(server: ServerProcess, loaded: () => Promise<ServerProcess>): Promise<void> {
  await fillAll(server, false)
  // Reloads the data first, so that both servers count loaded data.
  expect(await ask(server, 'DEBUG', 'RELOAD')).toBe('+OK')
  await fillAll(server, false)
  const before = await contents(server, false)
  expect(before.length).toBeGreaterThan(60)
  expect(await ask(server, 'BGSAVE')).toMatch(/^\+Background saving started/)
  await saved(server)
  expect(await info(server, 'rdb_last_bgsave_status')).toBe('ok')
  const checked = await run('redis-check-rdb', [join(server.directory, 'dump.rdb')])
  expect(checked.stdout).toContain('RDB looks OK')
  const other = await loaded()
  expect(await contents(other, false)).toEqual(before)
  expect(await info(other, 'rdb_last_load_keys_loaded')).toBe(await info(server, 'rdb_last_load_keys_loaded'))
}

/** The checksum is switched on or off at the start. */
const plain = ['--rdbcompression', 'no', '--rdbchecksum', 'no']

test('redis-server starts from what we save, uncompressed, without a checksum', async () => {
  const server = await startHoldfast({ directory: newDirectory(), args: plain })
  await expectSame(server, () => startRedis({ directory: server.directory, args: plain }))
})

test('we start from what redis-server saves, uncompressed, without a checksum', async () => {
  const server = await startRedis({ directory: newDirectory(), args: plain })
  await expectSame(server, () => startHoldfast({ directory: server.directory, args: plain }))
})

describe('one loads what the other saves', () => {
  const usual = { 'maxmemory-policy': 'noeviction', 'list-compress-depth': '0' }
  let redis: ServerProcess
  let holdfast: ServerProcess
  beforeAll(async () => {
    ;[redis, holdfast] = await Promise.all([startRedis(), startHoldfast()])
  })

  test.each([
    ['as usual', {}],
    ['with idle times', { 'maxmemory-policy': 'allkeys-lru' }],
    ['with frequencies', { 'maxmemory-policy': 'allkeys-lfu' }],
    ['with compressed lists', { 'list-compress-depth': '1' }],
  ])('%s', async (_, settings) => {
    for (const server of [redis, holdfast]) {
      const words = Object.entries({ ...usual, ...settings }).flat()
      expect(await ask(server, 'CONFIG', 'SET', ...words)).toBe('+OK')
    }
    for (const [server, other] of [
      [redis, holdfast],
      [holdfast, redis],
    ] as const) {
      for (const each of [server, other]) expect(await ask(each, 'FLUSHALL')).toBe('+OK')
      await expectSame(server, async () => {
        copyFileSync(join(server.directory, 'dump.rdb'), join(other.directory, 'dump.rdb'))
        expect(await ask(other, 'DEBUG', 'RELOAD', 'NOSAVE')).toBe('+OK')
        return other
      })
    }
  })
})

test('values keep their encodings where the thresholds are the same and small', async () => {
  const args = Object.entries(small)
    .filter(([name]) => !name.startsWith('set-max-listpack'))
    .flatMap(([name, value]) => [`--${name}`, String(value)])
  const ours = await startHoldfast({ directory: newDirectory(), args })
  await fillAll(ours, false)
  await ask(ours, 'SAVE')
  const theirs = await startRedis({ directory: ours.directory, args })
  // 7.2 stores some sets and lists as listpacks that 7.0 does not.
  const others = (lines: string[]): string[] => lines.filter(line => !/^\d+ \$(set|list) /.test(line))
  expect(others(await contents(theirs))).toEqual(others(await contents(ours)))
  await ask(theirs, 'SAVE')
  const again = await startHoldfast({ directory: ours.directory, args })
  expect(others(await contents(again))).toEqual(others(await contents(ours)))
})

const aof = ['--appendonly', 'yes', '--aof-use-rdb-preamble', 'no']

/**
 * Fills a server, makes it rewrite the file as commands, writes some more, and loads all of it here and in
 * the other server. Redis does not restore the pending entries of deleted entries from commands, so they are
 * acknowledged first; stream-replicas.test.ts shows that Holdfast does.
 */
async function expectSameFromCommands(server: ServerProcess, next: typeof startRedis): Promise<void> {
  await fillAll(server, false)
  const client = await server.connect()
  const acknowledge = ['XACK', 'stream with groups', 'g', '4-0', '6-0']
  await client.pipeline([0, 3, 15].flatMap(db => [['SELECT', db], acknowledge]))
  client.close()
  expect(await ask(server, 'BGREWRITEAOF')).toMatch(/^\+Background append only file rewriting started/)
  const rewriting = () => info(server, 'aof_rewrite_in_progress')
  await until('the file is rewritten', rewriting, value => value === '0')
  expect(await info(server, 'aof_last_bgrewrite_status')).toBe('ok')
  for (const request of [
    ['XADD', 'stream small', 'MAXLEN', '~', '1', '*', 'f', 'v'],
    ['XREADGROUP', 'GROUP', 'behind', 'late', 'COUNT', '2', 'STREAMS', 'stream with groups', '>'],
    ['XAUTOCLAIM', 'stream with groups', 'g', 'late', '0', '0', 'COUNT', '2'],
    ['XACK', 'stream with groups', 'behind', '1-0'],
  ])
    expect(await ask(server, ...request)).not.toMatch(/^-/)
  // Holdfast may still be renaming the new files when INFO reports that they are written.
  await until(
    'what was written is loaded',
    () => ask(server, 'DEBUG', 'LOADAOF'),
    reply => reply === '+OK',
  )
  const loaded = comparable(await contents(server, false))
  expect(await shutDown(server)).toBe(0)
  const other = await next({ directory: server.directory, args: aof })
  expect(comparable(await contents(other, false))).toEqual(loaded)
}

/** All pending entries of this stream are such entries. */
function comparable(lines: string[]): string[] {
  return lines.filter(line => !line.includes('$stream that ran dry '))
}

test('redis-server loads the commands that we write', async () =>
  expectSameFromCommands(await startHoldfast({ directory: newDirectory(), args: aof }), startRedis))

test('we load the commands that redis-server writes', async () =>
  expectSameFromCommands(await startRedis({ directory: newDirectory(), args: aof }), startHoldfast))

test('redis-server starts from a full sync that we have kept as the base', async () => {
  const args = ['--appendonly', 'yes', '--save', '']
  const primary = await startHoldfast()
  const replica = await startHoldfast({ directory: newDirectory(), args })
  await fillAll(primary, false)
  await ask(replica, 'REPLICAOF', '127.0.0.1', String(primary.port))
  await expect.poll(() => replica.output).toMatch(/is kept as the AOF base.*terminated with success/s)
  await ask(primary, 'SET', 'after', 'the sync')
  await expect.poll(() => ask(replica, 'GET', 'after')).toContain('the sync')
  const digest = await ask(primary, 'DEBUG', 'DIGEST')
  await shutDown(replica)
  expect(await ask(await startRedis({ directory: replica.directory, args }), 'DEBUG', 'DIGEST')).toBe(digest)
})
