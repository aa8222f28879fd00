// The state of streams that came after Redis 7.0, in every type of RDB: nothing is lost, and damage is
// refused.
import { describe, expect, test } from 'vitest'
import { Snapshot } from '../../../../server/keyspace/snapshot/snapshot.ts'
import { dialectOf } from '../../../../server/rdb/dialect.ts'
import { EXTRAS, extra } from '../../../../server/rdb/stream/stream-extras.ts'
import { rdbForm } from '../../../../server/rdb/write/rdb-image.ts'
import { RdbWriter } from '../../../../server/rdb/write/rdb-writer.ts'
import { SyncLoader } from '../../../../server/replication/sync-loader.ts'
import { Random } from '../../../differential/streams/random.ts'
import { dumpOf, rawId, string } from '../../../support/stream-payload.ts'
import { leaked } from '../../keyspace/snapshot-scene.ts'
import { ServerRoom } from '../server-room.ts'

const FULL = 'XINFO STREAM s FULL COUNT 0'
const CLAIMS = ['g', 'h'].map(group => `XREADGROUP GROUP ${group} z CLAIM 0 STREAMS s >`)

/** Group g has a consumer with an empty name, h has none; one released entry is deleted. */
function sample(dialect = 'auto'): ServerRoom {
  const room = new ServerRoom({ 'rdb-dialect': dialect, rdbcompression: 'no' })
  room.pipeline('XADD s 1-0 f v', 'XADD s 2-0 f v', 'XADD s 3-0 f v', 'XCFGSET s IDMP-MAXSIZE 9000')
  room.pipeline('XGROUP CREATE s g 0', 'XGROUP CREATE s h 0', 'XGROUP CREATECONSUMER s h idle')
  room.pipeline("XREADGROUP GROUP g '' STREAMS s >", 'XREADGROUP GROUP h a STREAMS s >')
  room.pass(500)
  room.pipeline(
    'XREADGROUP GROUP h a STREAMS s >',
    'XNACK s g FATAL IDS 2 3-0 1-0',
    'XNACK s h FAIL IDS 3 3-0 2-0 1-0',
  )
  room.pipeline('XDEL s 2-0', 'XADD s IDMP p 1 * f v', 'XADD s IDMP p 1 * f v', 'XADD s IDMPAUTO q * f v')
  return room
}

function dump(room: ServerRoom): Buffer {
  const reply = room.raw(['DUMP', 's'])
  return Buffer.from(reply.slice(reply.indexOf('\n') + 1, -2), 'latin1')
}

/** Restores a type byte and a value. */
function restore(room: ServerRoom, body: Buffer): boolean {
  // To log a RESTORE takes replication, which a room lacks.
  room.server.replicationLog.mode({ backlog: false })
  const payload = dumpOf(body[0]!, body.subarray(1), 14).toString('latin1')
  return room.raw(['RESTORE', 's', '0', payload, 'REPLACE']) === '+OK\r\n'
}

describe.each([
  ['redis-7.0', 10, 19],
  ['redis-7.2', 11, 21],
  ['redis-8.6', 13, 26],
  ['auto', 14, 27],
])('for %s', (dialect, version, typeByte) => {
  test('a payload has everything', () => {
    const [from, to] = [sample(dialect), new ServerRoom({ 'stream-idmp-duration': '5' })]
    const payload = dump(from)
    expect([payload[0], payload.at(-10)]).toEqual([typeByte, version])
    to.pass(500)
    expect(restore(to, payload.subarray(0, -10))).toBe(true)
    expect(to.say(FULL)).toBe(from.say(FULL))
    const after = [...CLAIMS, 'XADD s IDMPAUTO q * f v', FULL]
    expect(to.pipeline(...after)).toBe(from.pipeline(...after))
  })

  test('a file with many IDs has everything, in whatever pieces it arrives', () => {
    const [from, to] = [sample(), new ServerRoom({ rdbcompression: 'no' })]
    for (let n = 0; n < 3000; n++) from.say(`XADD s IDMP p${n % 2} message-${n} * f v`)
    from.say('SET other key')
    const chunks: Buffer[] = []
    const sink = (chunk: Uint8Array, length: number) => chunks.push(Buffer.from(chunk.subarray(0, length)))
    const writer = new RdbWriter(sink, { dialect: dialectOf(version) })
    writer.header()
    const snapshot = new Snapshot(from.server.keyspace, rdbForm(writer), 'noeviction')
    while (snapshot.step());
    writer.eof()
    const file = Buffer.concat(chunks)
    const loader = new SyncLoader(to.server, () => true)
    for (let at = 0; !loader.done;) at += loader.push(file, at, Math.min(7, file.length - at))
    loader.commit()
    expect(dump(to).equals(dump(from))).toBe(true)
    expect(to.say('GET other')).toBe('"key"')
  })

  test('damage is refused, or harmless', () => {
    const body = dump(sample(dialect)).subarray(0, -10)
    const room = new ServerRoom({ 'rdb-dialect': dialect })
    const random = new Random(version)
    let taken = 0
    for (let at = 1; at < body.length; at++) {
      const changed = [0, body[at]! + 1, random.integer(0, 255)].map(byte =>
        Buffer.from(body).fill(byte, at, at + 1),
      )
      for (const damaged of [body.subarray(0, at), ...changed]) {
        if (!restore(room, damaged)) continue
        taken++
        expect(restore(room, dump(room).subarray(0, -10)), `byte ${at}`).toBe(true)
        room.pipeline(FULL, 'COPY s t REPLACE', ...CLAIMS, 'XAUTOCLAIM t h a 0 0', 'XADD s IDMP p 1 * f v')
        room.server.keyspace.values.streams.producers.forgetDue(2 ** 53, 9)
      }
    }
    expect(taken).toBeGreaterThan(100)
    expect(taken).toBeLessThan(3 * body.length)
    expect(leaked(room.server.keyspace)).toBe(0)
    expect(room.server.keyspace.values.streams.registry).toMatchObject({ ledgers: 0, released: 0 })
  })
})

test('an ordinary stream has the type of Redis 7.0, and keeps when its consumers were active', () => {
  const [from, to] = [new ServerRoom(), new ServerRoom()]
  from.pipeline('XADD s 1-0 f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g a STREAMS s >')
  expect(dump(from).includes(EXTRAS)).toBe(false)
  from.pass(500)
  from.pipeline('XREADGROUP GROUP g a STREAMS s >', 'XGROUP CREATECONSUMER s g never')
  expect([dump(from)[0], dump(from).at(-10)]).toEqual([19, 10])
  expect(restore(to, dump(from).subarray(0, -10))).toBe(true)
  expect(to.say(FULL)).toContain('"seen-time" :1700000000500 "active-time" :1700000000000')
  expect(to.say(FULL)).toBe(from.say(FULL))
})

describe('state that cannot be is refused', () => {
  const room = new ServerRoom()
  room.pipeline('XADD s 1-0 f v', 'XGROUP CREATE s g 0', 'XREADGROUP GROUP g a STREAMS s >')
  const ordinary = dump(room).subarray(0, -10)
  const group = [extra.group, ...string('g')]
  const producer = [extra.producer, ...string('p'), extra.remembered, ...string('m'), 1, 0]
  const withExtras = (records: number[]) =>
    Buffer.concat([ordinary, Buffer.from([0xfa]), string(EXTRAS), string(Buffer.from(records))])

  test.each([
    ['an unknown record', [99]],
    ['a duration of 0', [extra.settings, 0, 1]],
    ['too large a maxsize', [extra.settings, 1, 0x7f, 0xff]],
    ['an unknown group', [extra.group, ...string('x')]],
    ['a consumer without a group', [extra.active, ...string('a'), ...Buffer.alloc(8)]],
    ['an unknown consumer', [...group, extra.active, ...string('x'), ...Buffer.alloc(8)]],
    ['a released entry that is not pending', [...group, extra.released, 2, 0]],
    ['a released entry of a consumer', [...group, extra.released, 1, 0]],
    ['a stand-in that is not there', [...group, extra.standIn]],
    ['an ID without a producer', producer.slice(3)],
    ['an ID twice', [...producer, ...producer.slice(3)]],
    ['a producer twice', [...producer, ...producer.slice(0, 3)]],
    ['half a record', producer.slice(0, -1)],
  ])('%s', (_, records) => {
    expect(restore(room, withExtras([...group, ...producer]))).toBe(true)
    expect(restore(room, withExtras(records))).toBe(false)
  })

  test.each([
    ['is not pending', rawId([9, 0])],
    ['has a consumer', rawId([2, 0])],
    ['is released twice', rawId([1, 0])],
  ])("in Redis's type, a released entry that %s", (_, id) => {
    const body = dump(sample()).subarray(0, -10)
    const at = body.indexOf(Buffer.concat([Buffer.from([2]), rawId([3, 0]), rawId([1, 0])])) + 1
    expect(at).toBeGreaterThan(0)
    expect(restore(room, body)).toBe(true)
    body.set(id, at)
    expect(restore(room, body)).toBe(false)
  })
})
