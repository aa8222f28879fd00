// The end of the arena's addresses is an eviction or an error reply, and changes nothing by halves.
import { describe, expect, test } from 'vitest'
import { arrayCommands } from '../../../server/commands/array/index.ts'
import { bitmapCommands } from '../../../server/commands/bitmap/index.ts'
import { geoCommands } from '../../../server/commands/geo/index.ts'
import { jsonCommands } from '../../../server/commands/json/index.ts'
import { scriptingCommands } from '../../../server/commands/scripting/index.ts'
import { searchCommands } from '../../../server/commands/search/index.ts'
import { vectorSetCommands } from '../../../server/commands/vector-set/index.ts'
import { Upkeep } from '../../../server/engine/upkeep.ts'
import { dataDigest } from '../../../server/keyspace/digest.ts'
import { ARENA_FULL, DOES_NOT_FIT } from '../../../server/memory/reserve.ts'
import { SyncLoader } from '../../../server/replication/sync-loader.ts'
import { clientState } from '../../../shared/client/client.ts'
import { WRITES } from '../../differential/writes.ts'
import { sketchCommands } from '../../support/sketch-commands.ts'
import { parsed } from '../commands/search/search-room.ts'
import { ServerRoom } from '../commands/server-room.ts'
import { string, value } from '../rdb/old-forms.ts'
import { stream } from '../rdb/recorder.ts'

const MIB = 1 << 20
const FULL = `-${ARENA_FULL}`
const COMMANDS = [
  arrayCommands,
  bitmapCommands,
  geoCommands,
  jsonCommands,
  scriptingCommands,
  searchCommands,
  sketchCommands,
  vectorSetCommands,
].flat()

/** A server with so many MiB before the reserve. */
function roomWith(mib: number, options = {}): ServerRoom {
  const room = new ServerRoom(options, COMMANDS)
  const { eviction } = new Upkeep(room.server)
  room.makeRoom = () => eviction.makeRoom()
  leave(room, 32 + mib)
  return room
}

/** The reserve of a small arena is 32 MiB. */
function leave(room: ServerRoom, mib: number): void {
  room.server.keyspace.arena.confine(mib * MIB)
}

/** The distinct replies to SETs of so many MiB. */
function fill(room: ServerRoom, size: number, mib: number): string[] {
  const text = 'x'.repeat(size)
  return [
    ...new Set(
      Array.from({ length: (mib * MIB) / size }, (_, n) => room.say(`SET ${size}:${n} ${text} EX 99`)),
    ),
  ]
}

function state({ server }: ServerRoom): unknown[] {
  while (server.keyspace.reclaim());
  return [server.keyspace.keys(), server.keyspace.arena.used, server.replicationLog.end]
}

test.each([
  ['allkeys-lru', '32700mb', 530_000],
  ['allkeys-lfu', '0', 5000],
  ['allkeys-random', '64gb', 20_000],
  ['volatile-lru', '0', 100_000],
  ['volatile-ttl', '0', 200_000],
  ['volatile-random', '0', 1_100_000],
])('%s with maxmemory %s evicts for values of %i bytes', (policy, maxmemory, size) => {
  const room = roomWith(8, { maxmemory, 'maxmemory-policy': policy })
  expect(fill(room, size, 48)).toEqual(['+OK'])
  expect(room.server.keyspace.arena.used / MIB).toSatisfy(mib => mib > 5 && mib < 11)
})

test('without eviction, writes are refused until keys are deleted', () => {
  const room = roomWith(4)
  expect(fill(room, 5000, 6)).toEqual(['+OK', FULL])
  expect(room.gates.writesRefused()).toBe(ARENA_FULL)
  expect(room.pipeline('STRLEN 5000:0', 'PERSIST 5000:0')).toBe(':5000 :1')
  for (let n = 0; n < 100; n += 2) room.say(`DEL 5000:${n}`)
  expect(room.say('SET a 1')).toBe('+OK')
})

test('large values find their place in a cache whose segments all hold small ones', () => {
  const room = roomWith(24, { 'maxmemory-policy': 'allkeys-random' })
  fill(room, 5000, 26)
  expect(['+OK', FULL]).toEqual(expect.arrayContaining(fill(room, 530_000, 64)))
  expect(fill(room, 530_001, 4)).toEqual(['+OK'])
})

test('with no address left, each write is refused without a trace, or needs none', () => {
  const room = roomWith(8)
  const { keyspace } = room.server
  for (const request of WRITES.flatMap(line => line.split('; '))) {
    const before = [dataDigest(keyspace), state(room)]
    leave(room, 0)
    const isRefused = room.say(request) === FULL
    leave(room, 64)
    if (isRefused || !/^(DEL|UNLINK|FLUSH\w+|FUNCTION|S?PUBLISH|SCRIPT)\b/.test(request))
      expect([dataDigest(keyspace), state(room)], request).toEqual(before)
    if (isRefused) room.say(request)
  }
})

describe('a command that takes much more than it is sent', () => {
  const room = roomWith(400)
  room.listen('KEAm')
  const long = 'A'.repeat(100_000)
  for (let n = 0; n < 300; n++) {
    room.say(`SADD set ${n}${long}`)
    room.say(`GEOADD zset 1 1 ${n}${long}`)
    room.say(`ARINSERT array ${long}`)
  }
  room.pipeline('SET target old', 'CMS.INITBYDIM sketch 9000000 1', `JSON.SET json $ [${Array(400).fill(0)}]`)

  function expectRefused(words: string[]): void {
    const before = state(room)
    leave(room, 32)
    expect(parsed(room.raw(words))).toBe(FULL)
    expect([state(room), room.say('GET target')]).toEqual([before, '"old"'])
    room.server.keyspace.arena.trim()
  }

  test.each([
    'COPY set target REPLACE',
    'COPY sketch target REPLACE',
    'SUNIONSTORE target set set',
    'SINTERSTORE target set set',
    'SDIFFSTORE target set none',
    'ZUNIONSTORE target 2 zset set',
    'ZINTERSTORE target 2 zset set',
    'ZDIFF 2 zset none',
    'ZRANGESTORE target zset 0 -1',
    'GEOSEARCHSTORE target zset FROMLONLAT 1 1 BYRADIUS 1 km',
    'SORT set BY nosort GET # GET # STORE target',
    'ARRING array 299 x',
    'CMS.INITBYDIM new 9000000 1',
    'JSON.SET json $[*] "LONG"',
    'JSON.MSET json $[:80] "LONG" json $[80:160] "LONG"',
    'VADD new REDUCE 1000 FP32 LONG a',
  ])('%s', request => expectRefused(request.replaceAll('LONG', long).split(' ')))

  test.each(['set', 'array'])('RESTORE of the %s', key =>
    expectRefused(['RESTORE', 'target', '0', parsed(room.raw(['DUMP', key])), 'REPLACE']),
  )
})

test.each(['SETRANGE k 99000000 x', 'SETBIT k 800000000 1', 'BITFIELD k SET u8 800000000 1'])(
  '%s is refused if the system has less memory',
  request => {
    const room = roomWith(64)
    room.server.keyspace.arena.limitMemory(64 * MIB)
    expect(room.pipeline(request, 'DBSIZE')).toBe(`${FULL} :0`)
  },
)

test('a large write is refused, without eviction, if buffers have taken what the process may map', () => {
  const room = roomWith(400, { 'maxmemory-policy': 'allkeys-lru' })
  room.server.keyspace.arena.limitMemory(400 * MIB)
  room.say(`RPUSH list ${'x'.repeat(9 * MIB)}`)
  room.server.keyspace.arena.mappable = () => 16 * MIB
  const replies = room.pipeline('RPOPLPUSH list k', 'SETRANGE k 9000000 x', 'SET k v', 'DBSIZE')
  expect(replies).toBe(`${FULL} ${FULL} +OK :2`)
})

test('when the system takes memory back, as much is evicted, and no more', () => {
  const room = roomWith(400, { 'maxmemory-policy': 'allkeys-random' })
  const { arena } = room.server.keyspace
  fill(room, MIB, 16)
  arena.limitMemory(40 * MIB)
  expect(room.say('SET a 1')).toBe('+OK')
  expect(room.server.keyspace.keys()).toSatisfy(keys => keys > 4 && keys < 10)
})

test('MSET and a transaction are refused as a whole', () => {
  const room = roomWith(1)
  const pairs = Array.from({ length: 100 }, (_, n) => `${n} ${'x'.repeat(200_000)}`)
  expect(room.say(`MSET ${pairs.join(' ')}`)).toBe(FULL)
  expect(room.pipeline('MULTI', ...pairs.map(pair => `SET ${pair}`), 'EXEC')).toMatch(
    /QUEUED -EXECABORT .*OOM/,
  )
  expect(room.say('DBSIZE')).toBe(':0')
})

test('a script gets an error, and what it has written is logged', () => {
  const room = roomWith(1)
  const script = "for n = 1, 999 do redis.call('SETRANGE', n, 530000, 'x') end"
  expect(room.raw(['EVAL', script, '0'])).toContain(ARENA_FULL)
  expect(room.say('DBSIZE')).toBe(`:${room.logged().length - 2}`)
  expect(room.pipeline('EXPIRE 1 9', 'FLUSHALL', 'SET a 1')).toBe(':1 +OK +OK')
})

test('an index counts the documents for which there is no room as failures', () => {
  const room = roomWith(8)
  room.pipeline(`HSET a t ${'word,'.repeat(300_000)}`, 'FT.CREATE i SCHEMA t TEXT')
  room.say('FT.SEARCH i word')
  expect(room.say('FT.INFO i')).toContain(ARENA_FULL)
})

describe('a replica', () => {
  test('follows its primary into the reserve, and then says that it has diverged', () => {
    const room = roomWith(0)
    room.setReplica(true)
    const primary = room.connect()
    primary.set(clientState.master)
    room.server.keyspace.state.applying = true
    for (let n = 0; n < 40; n++) room.say(`SETRANGE ${n} 1000000 x`, primary)
    expect(room.server.keyspace.keys()).toBeGreaterThan(28)
    expect(room.server.divergence.command).toBe('setrange')
  })

  const payload = stream(writer => {
    for (let n = 0; n < 40; n++) {
      const entry = value(0, string(`${n}`), string('x'.repeat(1_000_000)))
      writer.raw(entry, 0, entry.length)
    }
  })

  function sync(mode: string) {
    const room = roomWith(16, { 'repl-diskless-load': mode })
    fill(room, MIB, 14)
    const loader = new SyncLoader(room.server, () => true)
    const load = () => {
      for (let at = 0; at < payload.length;)
        at += loader.push(payload, at, Math.min(MIB, payload.length - at))
      loader.commit()
    }
    return { room, loader, load }
  }

  test('gives up its old data if the new does not fit beside it', () => {
    const { room, load } = sync('disabled')
    load()
    expect(room.say('DBSIZE')).toBe(':40')
  })

  test('keeps it with swapdb, and the sync fails', () => {
    const { room, loader, load } = sync('swapdb')
    expect(load).toThrow(DOES_NOT_FIT)
    loader.abort()
    expect(room.say('DBSIZE')).toBe(':14')
  })
})
