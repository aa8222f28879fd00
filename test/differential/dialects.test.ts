/* Data goes from Redis 8.8 and Valkey 9.1 to Holdfast and back: by replication, files and payloads. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, describe, expect, test } from 'vitest'
import {
  directoriesOfEachTest,
  fillAll,
  info,
  saved,
  shutDown,
} from '../integration/persistence/saving-fixture.ts'
import {
  encodeLines,
  madeUpEntry,
  madeUpPayload,
  rdbOf,
  scriptedPrimary,
  stringEntry,
} from '../support/made-up-module.ts'
import { hasOracles, oracles } from '../support/oracles.ts'
import { type ServerProcess, startHoldfast, startServer } from '../support/servers.ts'
import { BEFORE_WRITES, held, send, writes } from './peer-data.ts'

const newDirectory = directoriesOfEachTest()
const patient = { timeout: 30_000 }
const AT_ONCE = ['--repl-diskless-sync-delay', '0']
const DIALECTS = { 'redis-8.8': 'redis-8.8', 'valkey-9.1': 'valkey-9' }

let ours: ServerProcess
let second: ServerProcess
const peers: Record<string, ServerProcess> = {}

const bytes = (text: unknown) => Buffer.from(text as string, 'latin1')
const headerOf = ({ directory }: ServerProcess) =>
  readFileSync(join(directory, 'dump.rdb'), 'latin1').slice(0, 9)

async function reset(...servers: ServerProcess[]) {
  for (const server of servers) await send(server, 'REPLICAOF NO ONE', 'FLUSHALL', 'FUNCTION FLUSH')
  for (const server of servers.filter(({ maker }) => maker === 'holdfast')) {
    await send(server, 'CONFIG SET rdb-dialect auto repl-dialect auto skip-unsupported-keys no')
    server.takeNews()
  }
}

async function fill(server: ServerProcess, like = server.maker) {
  await fillAll(server, like !== 'redis')
  await send(server, ...BEFORE_WRITES, ...writes(like, 0), ...writes(like, 1))
}

async function follow(primary: { port: number }, ...replicas: ServerProcess[]) {
  await Promise.all(replicas.map(replica => send(replica, `REPLICAOF 127.0.0.1 ${primary.port}`)))
  for (const replica of replicas)
    await expect.poll(() => info(replica, 'master_link_status'), patient).toBe('up')
}

async function expectCopies(primary: ServerProcess, ...replicas: ServerProcess[]) {
  const offset = Number(await info(primary, 'master_repl_offset'))
  const data = await held(primary)
  for (const replica of replicas) {
    await expect
      .poll(async () => Number(await info(replica, 'slave_repl_offset')), patient)
      .toBeGreaterThanOrEqual(offset)
    expect(await held(replica), replica.maker).toEqual(data)
    expect(await info(replica, 'unexpected_error_replies'), replica.maker).toBe('0')
  }
}

/** Loads the file that `from` has saved. */
async function load(from: ServerProcess, to: ServerProcess) {
  copyFileSync(join(from.directory, 'dump.rdb'), join(to.directory, 'dump.rdb'))
  await send(to, 'DEBUG RELOAD NOSAVE')
}

async function rewritten(server: ServerProcess) {
  await send(server, 'BGREWRITEAOF')
  await expect.poll(() => info(server, 'aof_rewrite_in_progress'), patient).toBe('0')
}

describe.skipIf(!hasOracles)('dialects', () => {
  beforeAll(async () => {
    ;[ours, second] = await Promise.all([startHoldfast(), startHoldfast()])
    for (const maker of ['redis', ...oracles] as const)
      peers[maker] = await startServer(maker, { args: AT_ONCE })
  })

  describe.each(oracles)('%s', maker => {
    test('is followed, and follows after a change of roles', async () => {
      const peer = peers[maker]!
      await reset(ours, peer)
      await fill(peer)
      await follow(peer, ours)
      await send(peer, ...writes(maker, 2), ...writes(maker, 3))
      await expectCopies(peer, ours)
      await send(ours, 'REPLICAOF NO ONE', ...writes('holdfast', 4))
      await follow(ours, peer)
      await expectCopies(ours, peer)
    })

    test('its RDB file loads, and it loads ours', async () => {
      const peer = peers[maker]!
      await reset(ours, peer)
      await fill(peer)
      // A hash that keeps the form for fields that expire, although none does.
      await send(peer, 'HSETEX once PX 900000 FIELDS 1 f v', 'HPERSIST once FIELDS 1 f', 'SAVE')
      const data = await held(peer)
      await load(peer, ours)
      expect(await held(ours)).toEqual(data)
      await send(ours, `CONFIG SET rdb-dialect ${DIALECTS[maker]}`, 'SAVE')
      await reset(peer)
      await load(ours, peer)
      expect(await held(peer)).toEqual(data)
    })

    test.each(['yes', 'no'])('append only files go there and back; RDB preamble: %s', async preamble => {
      const args = ['--appendonly', 'yes', '--aof-use-rdb-preamble', preamble]
      const directory = newDirectory()
      const peer = await startServer(maker, { directory, args })
      await send(peer, ...BEFORE_WRITES, ...writes(maker, 0))
      await rewritten(peer)
      await send(peer, ...writes(maker, 1))
      const theirs = await held(peer)
      await shutDown(peer)
      const server = await startHoldfast({ directory, args: [...args, '--rdb-dialect', DIALECTS[maker]] })
      expect(await held(server)).toEqual(theirs)
      await rewritten(server)
      await send(server, ...writes('holdfast', 2))
      const data = await held(server)
      await shutDown(server)
      expect(await held(await peer.start())).toEqual(data)
    })

    test('its payloads are restored, reach every replica, and go back by MIGRATE', async () => {
      const peer = peers[maker]!
      const replicas = oracles.filter(other => other !== maker).map(other => peers[other]!)
      await reset(ours, peer, ...replicas)
      await send(peer, ...BEFORE_WRITES, ...writes(maker, 0), ...writes(maker, 1))
      await follow(ours, ...replicas)
      const data = await held(peer)
      const keys = (await send(peer, 'KEYS *')) as string[]
      for (const key of keys) {
        const at = Math.max(0, (await send(peer, ['PEXPIRETIME', key])) as number)
        await send(ours, ['RESTORE', key, at, bytes(await send(peer, ['DUMP', key])), 'ABSTTL'])
      }
      await send(ours, ['FUNCTION', 'RESTORE', bytes(await send(peer, 'FUNCTION DUMP')), 'FLUSH'])
      expect(await held(ours)).toEqual(data)
      await expectCopies(ours, ...replicas)

      // MIGRATE sends the time that is left, so the expiries would differ by some milliseconds.
      for (const server of [ours, peer]) await send(server, ...keys.map(key => ['PERSIST', key]))
      const lasting = await held(peer)
      await reset(peer)
      await send(ours, `CONFIG SET rdb-dialect ${DIALECTS[maker]}`)
      await send(ours, ['MIGRATE', '127.0.0.1', peer.port, '', 0, 20_000, 'COPY', 'KEYS', ...keys])
      await send(peer, ['FUNCTION', 'RESTORE', bytes(await send(ours, 'FUNCTION DUMP'))])
      expect(await held(peer)).toEqual(lasting)
    })
  })

  test.each(['no', 'yes'])(
    "Valkey's directory stays one that Valkey starts from; appendonly %s",
    async aof => {
      const options = { directory: newDirectory(), args: ['--appendonly', aof] }
      const valkey = await startServer('valkey-9.1', options)
      await send(valkey, 'SET plain 1', 'SAVE')
      await shutDown(valkey)
      // The first run writes a version that does not tell its dialect.
      for (const write of ['XADD s IDMP p m * f v', 'HSETEX h PX 900000 FIELDS 1 f v']) {
        const server = await startHoldfast(options)
        await send(server, write, 'SAVE')
        if (aof === 'yes') await rewritten(server)
        await shutDown(server)
      }
      const again = await valkey.start()
      expect([await send(again, 'XLEN s'), await send(again, 'HGET h f')]).toEqual([1, 'v'])
    },
  )

  test('replicas of every kind at once each get their dialect, also from the worker', async () => {
    const replicas = [second, ...oracles.map(maker => peers[maker]!)]
    await reset(ours, ...replicas)
    await fill(ours)
    // From 16 MiB on a worker writes; a large hash is written by both threads.
    const fields = Array.from({ length: 20_000 }, (_, n) => [`f${n}`, n]).flat()
    await send(ours, 'SETRANGE ballast 17000000 x', ['HSET', 'timed large', ...fields])
    await follow(ours, ...replicas)
    await send(ours, 'CONFIG SET rdb-dialect valkey-9', 'BGSAVE')
    await send(ours, 'DEL ballast', ...writes('holdfast', 2), ...writes('holdfast', 3))
    await expectCopies(ours, ...replicas)
    await saved(ours)
    expect(headerOf(ours)).toBe('VALKEY080')
    const valkey = peers['valkey-9.1']!
    await reset(valkey)
    await load(ours, valkey)
    const times = await send(valkey, 'SELECT 3', [
      'HPEXPIRETIME',
      'timed large',
      'FIELDS',
      2,
      'kept',
      'timed',
    ])
    expect(times).toEqual([-1, 4_102_444_800_000])
    await reset(...replicas)
  })

  test('every peer passes over the metadata in the stream, in a full sync and in a file', async () => {
    const all = Object.values(peers)
    const primary = await startHoldfast()
    await reset(...all)
    await follow(primary, ...all)
    // The first key with the name of an old marker adds an entry.
    await send(
      primary,
      'MULTI',
      `SET holdfast:slot-migration:${'0'.repeat(14)} mine`,
      'EXEC',
      'INCR later',
      'SAVE',
    )
    expect(readFileSync(join(primary.directory, 'dump.rdb'), 'latin1')).toContain('holdfast-metadata')
    await expectCopies(primary, ...all)
    expect(await info(primary, 'sync_full')).toBe(String(all.length))
    await reset(...all)
    await follow(primary, ...all)
    await expectCopies(primary, ...all)
    await reset(...all)
    for (const peer of all) {
      await load(primary, peer)
      expect(await held(peer), peer.maker).toEqual(await held(primary))
    }
  })

  test('by default Redis 7.0 reads files and syncs, unless a later feature is in use', async () => {
    const old = peers.redis!
    await reset(ours, old)
    await fill(ours, 'redis')
    await send(ours, 'SAVE')
    expect(headerOf(ours)).toBe('REDIS0010')
    await follow(ours, old)
    await expectCopies(ours, old)
    expect(ours.takeNews()).not.toContain('hash fields that expire')
    await send(ours, 'HPEXPIRE hash:0 900000 FIELDS 1 f0', 'SAVE')
    expect(headerOf(ours)).toBe('REDIS0012')
    await expect
      .poll(() => ours.output, patient)
      .toContain(`Replica 127.0.0.1:${old.port} does not tell its version`)
    await reset(old)
    // Hashes whose fields were made persistent keep their form in memory.
    const persist = (key: string, field: string) => ['HPERSIST', key, 'FIELDS', 1, field]
    await send(ours, ['HPEXPIRE', 'hash large', 900_000, 'FIELDS', 1, 'field or value 0'])
    await send(ours, persist('hash:0', 'f0'), persist('hash large', 'field or value 0'), 'SAVE')
    await load(ours, old)
    expect(await held(old)).toEqual(await held(ours))
    await send(old, ['RESTORE', 'copy', 0, bytes(await send(ours, 'DUMP hash:0'))])
  })

  test("a stream's later state reaches the replicas that have it; the others get the entries", async () => {
    const [redis, valkey, old] = [peers['redis-8.8']!, peers['valkey-9.1']!, peers.redis!]
    const replicas = [second, redis, valkey, old]
    await reset(ours, ...replicas)
    const add = (key: string, id: string) => `XADD ${key} IDMP shop ${id} * f v`
    const first = await send(ours, 'XGROUP CREATE s g 0 MKSTREAM', add('s', 'a'))
    await send(ours, 'XREADGROUP GROUP g c STREAMS s >', `XNACK s g FAIL IDS 1 ${first}`)
    await follow(ours, ...replicas)
    const later = await send(ours, add('s', 'b'))
    await send(ours, ['RESTORE', 'copy', 0, bytes(await send(ours, 'DUMP s'))])
    expect(await send(ours, 'SET last 1', 'WAIT 4 30000')).toBe(4)
    for (const replica of replicas) {
      await send(replica, 'REPLICAOF NO ONE')
      expect([await send(replica, 'XLEN s'), await send(replica, 'XLEN copy')], replica.maker).toEqual([2, 2])
      expect(await send(replica, 'XPENDING s g - + 9'), replica.maker).toHaveLength(1)
    }
    for (const replica of [second, redis]) {
      expect([await send(replica, add('s', 'a')), await send(replica, add('s', 'b'))]).toEqual([first, later])
      expect(await send(replica, 'XPENDING s g - + 9 c')).toEqual([])
    }
    expect(await send(second, add('copy', 'a'))).toBe(first)
    const warned = (port: number) => ours.output.match(new RegExp(`:${port} is taken for .*XNACK`))
    await expect.poll(() => warned(valkey.port), patient).not.toBeNull()
    expect(warned(redis.port)).toBeNull()
  })

  test('what a named dialect cannot hold is refused for a replica, and kept in a file', async () => {
    const old = peers.redis!
    await reset(ours, old)
    await send(old, 'SET mine 1')
    await send(
      ours,
      'HSETEX h PX 900000 FIELDS 1 f v',
      'CONFIG SET repl-dialect redis-7.0 rdb-dialect redis-7.0',
      'SAVE',
    )
    expect(headerOf(ours)).toBe('REDIS0012')
    await send(old, `REPLICAOF 127.0.0.1 ${ours.port}`)
    await expect
      .poll(() => old.output, patient)
      .toContain('-ERR Redis 7.0 cannot load hash fields that expire')
    expect(await send(old, 'GET mine')).toBe('1')
    await expect
      .poll(() => ours.output, patient)
      .toContain('refused: Redis 7.0 cannot load hash fields that expire')
    expect(ours.output).toContain('rdb-dialect: Redis 7.0 has no hash fields that expire')
    await reset(old)
  })

  describe('keys of types that we lack', () => {
    const EXPIRES = '\xfc\0\0\0\0\0\x04\0\0'
    const lacked = rdbOf(madeUpEntry('first'), EXPIRES + madeUpEntry('second'), stringEntry('kept', '1'))
    const refusal = /the key 'first' has the unsupported type made-type.*\n.*set skip-unsupported-keys to yes/
    const skipping = ['--skip-unsupported-keys', 'yes']
    const copies = (directory: string) =>
      readdirSync(directory)
        .filter(name => name.includes('.skipped-'))
        .map(name => readFileSync(join(directory, name)))

    /** A directory with an append only file in two parts. */
    function appendOnly(base: Buffer, commands: Buffer): string {
      const directory = newDirectory()
      const parts = join(directory, 'appendonlydir')
      mkdirSync(parts)
      const manifest = 'file base.rdb seq 1 type b\nfile commands.aof seq 1 type i\n'
      writeFileSync(join(parts, 'appendonly.aof.manifest'), manifest)
      writeFileSync(join(parts, 'base.rdb'), base)
      writeFileSync(join(parts, 'commands.aof'), commands)
      return directory
    }

    test('stop a start with their name and type; if skipped, a copy of the file is kept', async () => {
      const directory = newDirectory()
      writeFileSync(join(directory, 'dump.rdb'), lacked)
      await expect(startHoldfast({ directory })).rejects.toThrow(refusal)
      const server = await startHoldfast({ directory, args: skipping })
      expect(await send(server, 'SAVE', 'KEYS *')).toEqual(['kept'])
      expect(await send(server, 'PTTL kept')).toBe(-1)
      expect(await info(server, 'rdb_last_load_keys_skipped')).toBe('2')
      expect(server.output).toContain("Skipping the key 'second' of type made-type in database 0")
      expect(copies(directory)).toEqual([lacked])
    })

    test('a command for one stops the load of an append only file in the same way', async () => {
      const directory = appendOnly(rdbOf(), encodeLines('MY.DO first x'))
      await expect(startHoldfast({ directory, args: ['--appendonly', 'yes'] })).rejects.toThrow(
        /the key 'first' has the unsupported type of a module.*\n.*set skip-unsupported-keys to yes/,
      )
    })

    test('an append only file is kept as one file, the form from before Redis 7', async () => {
      const commands = encodeLines('MY.DO later x', 'RENAME first renamed', 'DEL kept', 'SET last 1')
      const directory = appendOnly(lacked, commands)
      const server = await startHoldfast({ directory, args: ['--appendonly', 'yes', ...skipping] })
      await rewritten(server)
      expect(await send(server, 'KEYS *')).toEqual(['last'])
      expect(copies(directory)).toEqual([Buffer.concat([lacked, commands])])
    })

    test('a full sync is refused and the old data stays, until they may be skipped', async () => {
      const primary = await scriptedPrimary(lacked)
      await reset(ours)
      await send(ours, 'SET mine 1', `REPLICAOF 127.0.0.1 ${primary.port}`)
      await expect.poll(() => ours.output, patient).toContain("'first' has the unsupported type made-type")
      expect(await send(ours, 'KEYS *')).toEqual(['mine'])
      await expect.poll(() => ours.output, patient).toContain('set skip-unsupported-keys to yes')
      expect(ours.output).not.toContain('Internal error')
      await send(ours, 'CONFIG SET skip-unsupported-keys yes', 'REPLICAOF NO ONE')
      await follow(primary, ours)
      primary.stream('MY.DO first x', 'RENAME first renamed', 'DEL kept', 'SET later 1')
      await expect.poll(() => send(ours, 'KEYS *'), patient).toEqual(['later'])
      expect(await info(ours, 'replica_divergences')).toBe('0')
      expect(await info(ours, 'rdb_last_load_keys_skipped')).toBe('2')
    })

    test('RESTORE names the type', async () => {
      await reset(ours)
      await expect(send(ours, ['RESTORE', 'k', 0, madeUpPayload()])).rejects.toThrow(
        'ERR Bad data format: the type made-type is not supported',
      )
    })
  })
})
