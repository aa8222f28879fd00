// XADD IDMP and XNACK in one server: what is logged, when IDs are forgotten, and what becomes of the memory.
import { expect, test } from 'vitest'
import { Upkeep } from '../../../../server/engine/upkeep.ts'
import { Snapshot } from '../../../../server/keyspace/snapshot/snapshot.ts'
import { OPTIONAL, OPTIONAL_NACK } from '../../../../server/log/optional-commands.ts'
import { featuresInUse } from '../../../../server/persistence/file-dialect.ts'
import { NO_FEATURES } from '../../../../server/rdb/dialect.ts'
import { encodeRequest } from '../../../support/raw-client.ts'
import { contents, leaked, roomOfCommands, Written } from '../../keyspace/snapshot-scene.ts'
import { ServerRoom } from '../server-room.ts'

const FIRST = '1700000000000-0'

/** A field of XINFO STREAM, in the short form. */
function info(room: ServerRoom, field: string, key = 's'): string | undefined {
  return new RegExp(`"${field}" (:\\d+)`).exec(room.say(`XINFO STREAM ${key} FULL`))?.[1]
}

function expireCycle(room: ServerRoom): void {
  const upkeep = new Upkeep(room.server)
  upkeep.tick()
  while (upkeep.slice());
}

function produce(room: ServerRoom, producers: number, each: number, key = 's'): void {
  for (let i = 0; i < each; i++) {
    for (let p = 0; p < producers; p++) room.say(`XADD ${key} IDMP p${p} m${i} MAXLEN 1 * f v`)
  }
}

test('the entry is logged for every server, the rest for those that know it', () => {
  const room = new ServerRoom()
  const events = room.listen()
  expect(room.say('XADD s IDMP p m MAXLEN 0 * f v')).toBe(`"${FIRST}"`)
  expect(room.logged()).toEqual([
    'MULTI',
    `XADD s ${FIRST} f v`,
    `EVAL ${OPTIONAL} 0 XCFGSET s IDMP-DURATION 100 IDMP-MAXSIZE 100`,
    `EVAL ${OPTIONAL} 0 XIDMPRECORD s p m ${FIRST}`,
    'XTRIM s MAXLEN 0',
    'EXEC',
  ])
  expect(events()).toEqual(['0 xadd s', '0 xtrim s'])
  expect(room.say('XADD s IDMP p m * other fields')).toBe(`"${FIRST}"`)
  expect(room.logged()).toEqual(['PING holdfast 7:XCFGSET1:s15:IIDS-DUPLICATES1:1'])
  expect(events()).toEqual([])
})

test('XNACK is logged by its results, and wakes a client that waits to claim', () => {
  const room = new ServerRoom()
  room.pipeline('XADD s 1-0 f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g a STREAMS s >')
  const waiter = room.connect()
  expect(room.say('XREADGROUP GROUP g b BLOCK 0 CLAIM 60000 STREAMS s >', waiter)).toBe('')
  room.logged()
  expect(room.say('XNACK s g SILENT IDS 2 1-0 9-0')).toBe(':1')
  expect(room.logged()[0]).toBe(`EVAL ${OPTIONAL_NACK} 0 XNACK s g FAIL IDS 1 1-0 RETRYCOUNT 0 FORCE EXACT`)
  expect(room.heard(waiter)).toContain('1-0')
  expect(room.say('XPENDING s g - + 9')).toBe('[["1-0" "b" :0 :1]]')
})

test('go-redis gets the later fields of XINFO only for a stream that uses them', () => {
  const room = new ServerRoom()
  room.pipeline('XADD s 1-0 f v', 'XGROUP CREATE s g 0', 'XADD t 1-0 f v')
  expect([info(room, 'idmp-duration'), info(room, 'nacked-count')]).toEqual([':100', ':0'])
  room.say('CLIENT SETINFO LIB-NAME go-redis(,go1.24.1)')
  expect([info(room, 'idmp-duration'), info(room, 'nacked-count')]).toEqual([undefined, undefined])
  room.pipeline('XNACK s g FAIL IDS 1 1-0 FORCE', 'XACK s g 1-0', 'XCFGSET t IDMP-DURATION 100')
  expect([info(room, 'nacked-count'), info(room, 'idmp-duration', 't')]).toEqual([':0', ':100'])
  const other = new ServerRoom({ 'stream-idmp-maxsize': '7' })
  other.say('XADD s 1-0 f v')
  expect(info(other, 'idmp-maxsize')).toBe(':7')
})

test('an ID is remembered for the duration, and then forgotten without a request, on a replica too', () => {
  const room = new ServerRoom({ 'stream-idmp-duration': '2' })
  room.pipeline(
    'XADD s IDMP p m * f v',
    'XADD s IDMP q m * f v',
    'RENAME s r',
    'MOVE r 1',
    'SELECT 1',
    'RENAME r s',
  )
  room.pass(1999)
  expireCycle(room)
  expect(room.say('XADD s IDMP p m * f v')).toBe(`"${FIRST}"`)
  room.pass(1)
  expect(room.say('XADD s IDMP p m * f v')).toBe('"1700000002000-0"')
  expireCycle(room)
  expect([info(room, 'pids-tracked'), info(room, 'iids-tracked')]).toEqual([':1', ':1'])
  room.setReplica(true)
  room.pass(2000)
  expireCycle(room)
  expect([info(room, 'pids-tracked'), info(room, 'iids-added')]).toEqual([':0', ':3'])
})

test('forgetting is done in bounded steps, and returns the memory that was counted', () => {
  const room = new ServerRoom()
  const { arena, values } = room.server.keyspace
  const size = () => values.streams.footprint(values.streams.root)
  room.pipeline('XADD s MAXLEN 0 * f v', 'XCFGSET s IDMP-MAXSIZE 1000')
  const before = { used: arena.used, size: size() }
  produce(room, 3, 600)
  room.say('XTRIM s MAXLEN 0')
  expect(size() - before.size).toBe(arena.used - before.used - values.streams.registry.due.overhead())
  expect(size() - before.size).toBeGreaterThan(1800 * 32)
  room.pass(100_000)
  expect(values.streams.producers.forgetDue(room.now, 128)).toBe(true)
  expect(info(room, 'iids-tracked')).toBe(`:${1800 - 128}`)
  expireCycle(room)
  expect({ used: arena.used, size: size() }).toEqual(before)
})

test('other settings leave many producers to slices; a removed stream takes its features with it', () => {
  const room = new ServerRoom()
  const { keyspace } = room.server
  produce(room, 300, 3)
  room.pipeline('XGROUP CREATE s g 0', 'XNACK s g FAIL IDS 1 1700000000000-899 FORCE', 'COPY s t')
  expect(room.say('XINFO STREAM t FULL')).toBe(room.say('XINFO STREAM s FULL'))
  expect(room.say('XCFGSET s IDMP-MAXSIZE 5')).toBe('+OK')
  expect(keyspace.pendingFree()).toBe(1)
  expect([info(room, 'pids-tracked'), info(room, 'iids-added'), info(room, 'pids-tracked', 't')]).toEqual([
    ':0',
    ':900',
    ':300',
  ])
  // Expiry meets the producers while they are being freed.
  keyspace.reclaim()
  room.pass(100_000)
  keyspace.values.streams.producers.forgetDue(room.now, 1000)
  expect(featuresInUse(keyspace)).toEqual({
    fieldExpiry: false,
    memberExpiry: false,
    blessing: false,
    idempotency: true,
    nack: true,
    arrays: false,
    edges: false,
  })
  expect(leaked(keyspace)).toBe(0)
  expect(featuresInUse(keyspace)).toEqual(NO_FEATURES)
})

test.each(['expire', 'are dropped', 'are replaced'])(
  'a snapshot has the IDs that %s while it runs',
  change => {
    const room = new ServerRoom({ 'stream-idmp-maxsize': '60' })
    const { keyspace } = room.server
    room.server.replicationLog.mode({ backlog: false })
    produce(room, 50, 60)
    const then = contents(keyspace)
    for (let steps = 2; steps < 6; steps++) {
      const copy = new Written()
      const snapshot = new Snapshot(keyspace, copy.form, 'noeviction')
      for (let n = 0; n < steps; n++) expect(snapshot.step()).toBe(true)
      const payload = room.raw(['DUMP', 's'])
      if (change === 'expire') keyspace.values.streams.producers.forgetDue(room.now + 100_000, 9999)
      else if (change === 'are dropped') room.say('XCFGSET s IDMP-DURATION 5')
      else for (let p = 0; p < 50; p++) room.say(`XADD s IDMP p${p} new * f v`)
      while (keyspace.reclaim());
      produce(room, 20, 2, 'other')
      while (snapshot.step());
      expect(contents(copy.loaded().server.keyspace)).toBe(then)
      room.say('FLUSHALL')
      room.raw(['RESTORE', 's', '0', payload.slice(payload.indexOf('\n') + 1, -2)])
    }
    expect([keyspace.arena.walks.size, leaked(keyspace)]).toEqual([0, 0])
  },
)

test("a duplicate in Redis's log adds nothing, even if the ID is forgotten here; an entry always does", () => {
  const log = [
    'XADD s IDMP p m 1-0 f v',
    'XADD s IDMP p m * f v',
    'XADD s IDMP p x * f v',
    'XADD s IDMP p m 2-0 f v',
  ]
  const room = roomOfCommands(Buffer.concat(log.map(line => encodeRequest(line.split(' ')))))
  expect(room.say('XRANGE s - +')).toBe('[["1-0" ["f" "v"]] ["2-0" ["f" "v"]]]')
  expect([info(room, 'iids-tracked'), info(room, 'iids-duplicates')]).toEqual([':1', ':2'])
})
