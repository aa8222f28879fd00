/* The rings between the main thread and the I/O threads, and the order of writes, with both ends on one thread. */
import { expect, test } from 'vitest'
import { Bell, bellMemory } from '../../../server/io/net/threads/bell.ts'
import { Order } from '../../../server/io/net/threads/protocol.ts'
import {
  BYTES,
  RECORD_MAX,
  RING_BYTES,
  RingReader,
  RingWriter,
  ringPositions,
} from '../../../server/io/net/threads/ring.ts'
import { awaitMark, reachMark, WriteOrder } from '../../../server/io/net/threads/write-order.ts'

function ring() {
  const memory = new ArrayBuffer(RING_BYTES)
  const positions = ringPositions()
  const [readerBell, writerBell] = [new Bell(bellMemory()), new Bell(bellMemory())]
  const writer = new RingWriter(memory, positions, readerBell)
  return { writer, reader: new RingReader(memory, positions, writerBell), readerBell, writerBell }
}

function randomOf(seed: number): (below: number) => number {
  let state = seed
  return below => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0
    return Math.floor((state / 2 ** 32) * below)
  }
}

const source = Buffer.from(Array.from({ length: 4 * RECORD_MAX }, (_, i) => (i * 7 + (i >> 8)) & 255))
const bytesOf = (reader: RingReader) => reader.bytes.subarray(reader.at, reader.at + reader.value)

test('records arrive whole and in order, however far the reader is behind', () => {
  const { writer, reader } = ring()
  const below = randomOf(1)
  const expected: { kind: number; id: number; value: number; from: number }[] = []
  let [found, wasFull] = [0, 0]
  const read = (most: number) => {
    writer.publish()
    reader.look()
    for (let i = 0; i < most && reader.next(); i++) {
      const { kind, id, value, from } = expected[found++]!
      const whole = kind !== BYTES || source.compare(bytesOf(reader), 0, value, from, from + value) === 0
      expect([reader.kind, reader.id, reader.value, whole]).toEqual([kind, id, value, true])
    }
    reader.release()
  }
  for (let step = 0; step < 4000; step++) {
    const id = below(1 << 23)
    if (below(3) === 0) {
      const record = { kind: 2 + below(254), id, value: below(2 ** 32) | 0, from: 0 }
      writer.put(record.kind, id, record.value)
      expected.push(record)
    } else {
      const start = below(RECORD_MAX)
      const end = start + below(below(2) === 0 ? 40 : 3 * RECORD_MAX)
      writer.putBytes(id, source, start, end)
      for (let from = start; from < end; from += RECORD_MAX)
        expected.push({ kind: BYTES, id, value: Math.min(RECORD_MAX, end - from), from })
    }
    if (writer.isFull) wasFull++
    if (below(10) === 0) read(below(40))
  }
  for (let rounds = 0; found < expected.length && rounds < 1000; rounds++) read(1000)
  expect([found, writer.isFull]).toEqual([expected.length, false])
  expect(wasFull).toBeGreaterThan(100)
})

test('the positions go round after 4 GiB', () => {
  const { writer, reader } = ring()
  let good = 0
  const count = 2 ** 32 / 65000 + 100
  for (let id = 0; id < count; id++) {
    writer.putBytes(id, source, 0, 65000)
    writer.publish()
    if (reader.look() && reader.next() && reader.id === id && !reader.next()) good++
  }
  expect([good, writer.isFull]).toEqual([Math.ceil(count), false])
})

test('a preview joins the short records, and leaves them to be read', () => {
  const { writer, reader } = ring()
  for (const text of ['ab', 'too long', 'c', 'de']) {
    writer.putBytes(1, Buffer.from(text), 0, text.length)
    writer.put(Order.read, 1, 1)
  }
  writer.publish()
  reader.look()
  const joined = Buffer.alloc(64)
  expect(joined.toString('latin1', 0, reader.preview(joined, 6, 4))).toBe('abc')
  reader.next()
  expect(String(bytesOf(reader))).toBe('ab')
})

test('the reader is woken for records, and a writer whose ring was full for room', async () => {
  const { writer, reader, readerBell, writerBell } = ring()
  const [records, room] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  expect(readerBell.sleep(() => reader.look(), records.resolve)).toBe(true)
  for (let i = 0; i < 5; i++) writer.putBytes(1, source, 0, source.length)
  writer.publish()
  await records.promise
  expect(readerBell.sleep(() => reader.look(), records.resolve)).toBe(false)
  expect(writerBell.sleep(() => writer.canRefill, room.resolve)).toBe(true)
  while (reader.next());
  reader.release()
  await room.promise
  expect(writer.canRefill).toBe(true)
})

const [POPPED, STREAM, REPLY] = [0, 1, 2]

test('in any interleaving, a stream leaves after the replies before it in its turn, and before later ones', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const below = randomOf(seed)
    const order = new WriteOrder()
    const threads = [1, 2, 3].map(number => {
      const { writer, reader } = ring()
      return { lane: order.add(number, writer), reader, blocked: false }
    })
    /** What each write must follow, by its number, which stands for its connection's. */
    const before: number[][] = []
    const streams: number[] = []
    for (let turn = 0; turn < 5; turn++) {
      const popped: number[] = []
      for (const phase of [POPPED, STREAM, REPLY]) {
        for (let count = below(3); count > 0; count--) {
          const id = before.push(phase === STREAM ? [...popped] : [...streams]) - 1
          order[phase === STREAM ? 'stream' : 'reply'](threads[below(3)]!.lane, id, source, 0, 1)
          if (phase !== REPLY) (phase === STREAM ? streams : popped).push(id)
        }
      }
      for (const { lane } of threads) {
        lane.orders.publish()
        lane.replied = false
      }
    }
    const written = new Set<number>()
    for (let step = 0; step < 10_000 && written.size < before.length; step++) {
      const thread = threads[below(3)]!
      const { reader } = thread
      if (!thread.blocked && !(reader.look() && reader.next())) continue
      if (reader.kind === Order.follow) thread.blocked = !awaitMark(order.marks, reader.id, reader.value, 0)
      else if (reader.kind === Order.mark) reachMark(order.marks, thread.lane.number, reader.value)
      else {
        expect(before[reader.id]!.filter(id => !written.has(id))).toEqual([])
        written.add(reader.id)
      }
    }
    expect(written.size).toBe(before.length)
  }
})

test('nobody waits for a thread that has ended, and its successor goes on with its marks', () => {
  const order = new WriteOrder()
  const [first, second] = [order.add(1, ring().writer), order.add(2, ring().writer)]
  order.stream(first, 0, source, 0, 1)
  expect(order.waitFor(first, 0)).toBe(false)
  order.remove(first)
  expect(order.waitFor(first, 0)).toBe(true)
  const successor = order.add(1, ring().writer)
  order.stream(successor, 0, source, 0, 1)
  expect([order.waitFor(successor, 0), order.waitFor(second, 0)]).toEqual([false, true])
})
