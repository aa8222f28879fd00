// Series and their rules against maps as the model, values as text, and stored forms that Redis may send.
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { timeSeriesCommands } from '../../../server/commands/time-series/index.ts'
import { NO_VALUE, parseValue, writeValue } from '../../../server/values/time-series/value-text.ts'
import { Crc64 } from '../../../shared/bytes/crc64.ts'
import { SeededRandom } from '../../simulation/world/random.ts'
import { expectSame } from '../../support/expect-same.ts'
import { runsOfSuite } from '../../support/suite.ts'
import { ServerRoom } from '../../unit/commands/server-room.ts'
import { leaked } from '../../unit/keyspace/snapshot-scene.ts'

const seed = Number(process.env.HOLDFAST_SEED ?? 1)
const random = SeededRandom.fromState(seed)

type Row = [time: number, value: number]

const sum = (values: number[]): number => values.reduce((a, b) => a + b, 0)
const AGGREGATORS = {
  min: values => Math.min(...values),
  max: values => Math.max(...values),
  sum,
  avg: values => sum(values) / values.length,
  count: values => values.length,
  first: values => values[0],
  last: values => values.at(-1),
  range: values => Math.max(...values) - Math.min(...values),
}

function aggregated(rows: Row[], name: string, duration: number, alignment: number): Row[] {
  const startOf = ([time]: Row) =>
    Math.max(0, Math.floor((time - alignment) / duration) * duration + alignment)
  return [...Map.groupBy(rows, startOf)].map(([start, held]) => [
    start,
    AGGREGATORS[name](held.map(row => row[1])),
  ])
}

class Room extends ServerRoom {
  constructor() {
    super({}, timeSeriesCommands)
  }

  run(...words): string {
    return this.raw(words.map(String))
  }

  rows(...words): Row[] {
    const reply = this.run(...words)
    expectSame(reply[0], '*')
    return [...reply.matchAll(/:(\d+)\r\n\+(\S+)/g)].map(([, time, value]) => [Number(time), Number(value)])
  }

  dump(key: string): Buffer {
    const reply = this.run('DUMP', key)
    return Buffer.from(reply.slice(reply.indexOf('\n') + 1, -2), 'latin1')
  }

  /** Corrects the payload's checksum. */
  restore(key: string, payload: Buffer): string {
    const crc = new Crc64()
    crc.update(payload, 0, payload.length - 8)
    crc.writeTo(payload, payload.length - 8)
    return this.run('RESTORE', key, 0, payload.latin1Slice(), 'REPLACE')
  }
}

const sorted = (model: Map<number, number>): Row[] => [...model].sort((a, b) => a[0] - b[0])

function anyValue(): number {
  const wide = (random.unit() - 0.5) * 2 ** random.between(-1000, 1000)
  return random.pick([
    0,
    1,
    1,
    Number.NaN,
    random.below(100),
    random.below(10_000) / 100,
    random.unit(),
    wide,
  ])
}

it.each(['COMPRESSED', 'UNCOMPRESSED'])('%s chunks hold any samples, in any order of arrival', encoding => {
  const room = new Room()
  for (let round = 0; round < 12; round++) {
    const model = new Map<number, number>()
    const widestStep = random.pick([3, 12, 44])
    let last = 0
    room.run('DEL', 'a')
    room.run('TS.CREATE', 'a', 'ENCODING', encoding, 'CHUNK_SIZE', random.pick([48, 56, 256]))
    for (let step = 0; step < 250; step++) {
      const earlier = random.chance(0.5)
        ? random.pick([0, ...model.keys()])
        : Math.floor(random.unit() * last)
      if (random.chance(0.04)) {
        const to = earlier + Math.floor((random.unit() * last) / 4)
        const gone = [...model.keys()].filter(time => time >= earlier && time <= to && model.delete(time))
        expectSame(room.run('TS.DEL', 'a', earlier, to), `:${gone.length}\r\n`)
      } else {
        const interval = random.chance(0.5) ? 7 : Math.ceil(2 ** (random.unit() * widestStep))
        const time = random.chance(0.3) ? earlier : (last += interval)
        const value = anyValue()
        room.run('TS.ADD', 'a', time, value, 'ON_DUPLICATE', 'LAST')
        if (!Number.isNaN(value) || !model.has(time)) model.set(time, value)
      }
      if (step % 25 !== 24) continue
      if (random.chance(0.5)) expect(room.restore('a', room.dump('a'))).toBe('+OK\r\n')
      const rows = sorted(model)
      expect(room.rows('TS.RANGE', 'a', '-', '+')).toEqual(rows)
      expect(room.rows('TS.GET', 'a')).toEqual(rows.slice(-1))
      const before = rows.filter(([time]) => time <= earlier).reverse()
      expect(room.rows('TS.REVRANGE', 'a', 0, earlier, 'COUNT', 20)).toEqual(before.slice(0, 20))
      expect(room.say('TS.INFO a')).toContain(`totalSamples :${rows.length} `)
    }
  }
  expect(leaked(room.server.keyspace)).toBe(0)
})

it('retention hides old samples, and frees their chunks', () => {
  const room = new Room()
  room.run('TS.CREATE', 'a', 'RETENTION', 100, 'CHUNK_SIZE', 48)
  const used = Array.from({ length: 3000 }, (_, time) => {
    room.run('TS.ADD', 'a', time, Math.sqrt(time))
    return room.server.keyspace.arena.used
  })
  const kept = Array.from({ length: 101 }, (_, n) => [2899 + n, Math.sqrt(2899 + n)])
  expect(room.rows('TS.RANGE', 'a', '-', '+')).toEqual(kept)
  expect(used.at(-1)).toBeLessThanOrEqual(Math.max(...used.slice(0, 500)))
})

it.each(Object.keys(AGGREGATORS))("a rule's destination is the %s of its source, whatever changes", name => {
  const room = new Room()
  const [duration, alignment] = [random.between(2, 30), random.below(50)]
  const model = new Map<number, number>()
  room.run('TS.CREATE', 'a', 'CHUNK_SIZE', 48, 'DUPLICATE_POLICY', 'SUM')
  room.run('TS.CREATE', 'b', 'CHUNK_SIZE', 48)
  room.run('TS.CREATERULE', 'a', 'b', 'AGGREGATION', name, duration, alignment)
  for (let step = 0; step < 200; step++) {
    const last = Math.max(0, ...model.keys())
    const time = random.chance(0.6) ? last + random.below(25) : Math.max(0, last - random.below(200))
    const value = random.below(100)
    if (random.chance(0.15)) {
      room.run('TS.DEL', 'a', time, time + value)
      for (let gone = time; gone <= time + value; gone++) model.delete(gone)
    } else {
      room.run('TS.ADD', 'a', time, value)
      model.set(time, (model.get(time) ?? 0) + value)
    }
    if (random.chance(0.1)) room.restore('a', room.dump('a'))
    const expected = String(aggregated(sorted(model), name, duration, alignment))
    expectSame(String(room.rows('TS.RANGE', 'b', '-', '+', 'LATEST')), expected)
    expectSame(
      String(room.rows('TS.RANGE', 'a', '-', '+', 'ALIGN', alignment, 'AGGREGATION', name, duration)),
      expected,
    )
  }
})

it('GROUPBY reduces the samples of the same time', () => {
  const room = new Room()
  const all: Row[] = []
  for (let key = 0; key < 12; key++) {
    room.run('TS.CREATE', key, 'LABELS', 'group', 'one')
    for (let time = random.below(80); time < 60; time += 1 + random.below(9)) {
      all.push([time, random.below(100)])
      room.run('TS.ADD', key, ...all.at(-1))
    }
  }
  const expected = aggregated(
    all.sort((a, b) => a[0] - b[0]),
    'sum',
    1,
    0,
  )
  const grouped = ['FILTER', 'group=one', 'GROUPBY', 'group', 'REDUCE', 'sum']
  expect(room.rows('TS.MRANGE', '-', '+', ...grouped)).toEqual(expected)
  expect(room.rows('TS.MREVRANGE', '-', '+', ...grouped)).toEqual(expected.reverse())
})

it('a value is written with the fewest digits, and read back', async () => {
  const bytes = Buffer.alloc(32)
  const decimals = fc.tuple(fc.integer(), fc.nat(12)).map(([digits, places]) => digits / 10 ** places)
  const digitsOf = (text: string): string => text.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '')
  await fc.assert(
    fc.property(fc.oneof(fc.double({ noDefaultInfinity: true }), decimals), value => {
      const length = writeValue(bytes, 0, value)
      expectSame(Object.is(parseValue(bytes, 0, length), value), true)
      expectSame(digitsOf(bytes.latin1Slice(0, length)), digitsOf(String(value)))
    }),
    { seed, numRuns: runsOfSuite(2000) },
  )
  for (const text of ['', '-', '01', '1.', '.5', '+1', '1e', '1.2.3', '0x10', 'inf', '1e400', ' 1'])
    expect(parseValue(Buffer.from(text), 0, text.length), text).toBe(NO_VALUE)
})

/** A plain series with a sample at 5, and a rule that has summed it. Numbers are integers, texts doubles. */
function stored(version: number, time = 5n): Buffer {
  const sample = Buffer.alloc(48)
  sample.writeBigUInt64LE(time)
  sample.writeDoubleLE(2, 8)
  const head = [Buffer.from('a'), 0, 48, 1, 5, '2', 1, 0, 0, ...(version >= 8 ? [0, '0'] : [])]
  const rule = [Buffer.from('b'), 10, 0, 3, 0, ...(version >= 9 ? [1] : []), '2']
  const items = [...head, 0, 1, ...rule, 1, 5, 1, 48, sample].flatMap(item => {
    if (typeof item === 'number') return [2, item]
    return typeof item === 'string'
      ? [4, ...new Uint8Array(Float64Array.of(Number(item)).buffer)]
      : [5, item.length, ...item]
  })
  const id = Buffer.from(`TSDB-TYPEA${'AEIMQUYcgk'[version]}`, 'base64url')
  return Buffer.from([7, 0x81, ...id, ...items, 0, 11, 0, ...Buffer.alloc(8)])
}

it.each([7, 8, 9])('version %i is read, with the open bucket of a rule', version => {
  const room = new Room()
  for (const line of ['TS.CREATE a', 'TS.CREATE b', 'TS.CREATERULE a b AGGREGATION sum 10']) room.say(line)
  expect(room.restore('a', stored(version))).toBe('+OK\r\n')
  room.say('TS.MADD a 6 1 a 10 1')
  expect(room.say('TS.RANGE a - +') + room.say('TS.GET b')).toBe('[[:5 +2] [:6 +1] [:10 +1]][:0 +3]')
})

it('a stored timestamp beyond 53 bits is refused', () => {
  expect(new Room().restore('a', stored(9, 2n ** 53n))).toMatch(/^-ERR Bad data format/)
})

it('a damaged rule or plain chunk is refused, or can be used', () => {
  const room = new Room()
  for (const line of ['TS.CREATE a ENCODING UNCOMPRESSED CHUNK_SIZE 48', 'TS.CREATE b']) room.say(line)
  for (const line of ['TS.CREATERULE a b AGGREGATION twa 10', 'TS.MADD a 1 1 a 12 2 a 13 3 a 25 4'])
    room.say(line)
  const payload = room.dump('a')
  for (let at = 10; at < payload.length - 10; at++) {
    const damaged = Buffer.from(payload)
    damaged[at] ^= 1 << random.below(8)
    if (room.restore('a', damaged).startsWith('-')) continue
    for (const line of ['TS.MADD a 14 1 a 40 1', 'TS.DEL a 20 +', 'TS.GET b LATEST']) room.say(line)
    for (const key of ['a', 'b']) expectSame(room.restore(key, room.dump(key)), '+OK\r\n')
  }
  expect(leaked(room.server.keyspace)).toBe(0)
})

it('buckets are the same in both directions, and as if the series lacked what a filter removes', () => {
  const room = new Room()
  const near = (rows: Row[]): string =>
    String(rows.map(([time, value]) => [time, Math.round(value * 9973 + 0.1234)]))
  for (let round = 0; round < 60; round++) {
    const kept: Row[] = []
    room.run('DEL', 'all', 'kept')
    for (const key of ['all', 'kept']) room.run('TS.CREATE', key, 'CHUNK_SIZE', 48, 'UNCOMPRESSED')
    for (let time = random.below(60); time < 200; time += random.pick([1, 3, 8, 40])) {
      const value = random.below(100)
      room.run('TS.ADD', 'all', time, value)
      if (value <= 60 && kept.push([time, value])) room.run('TS.ADD', 'kept', time, value)
    }
    const from = 10 * random.below(20)
    const to = from + 10 * random.below(12) + 9
    for (const name of ['first', 'last', 'sum', 'twa']) {
      const query = [from, to, 'AGGREGATION', name, 10, 'EMPTY']
      const rows = room.rows('TS.RANGE', 'kept', ...query)
      const filtered = (command: string): Row[] =>
        room.rows(command, 'all', ...query, 'FILTER_BY_VALUE', 0, 60)
      expectSame(near(filtered('TS.RANGE')), near(rows))
      expectSame(near(filtered('TS.REVRANGE').reverse()), near(rows))
      if (name === 'twa') continue
      const full = new Map(aggregated(kept, name, 10, 0))
      const expected: Row[] = []
      for (let start = from; start < to; start += 10) {
        const before = kept.findLast(([time]) => time < start + 10)
        if (before && kept.at(-1)[0] >= start)
          expected.push([start, full.get(start) ?? { first: Number.NaN, last: before[1], sum: 0 }[name]])
      }
      expectSame(near(rows), near(expected))
    }
  }
})
