/**
 * Keeps the order of writes to sockets that the server relies on, although several threads write. The process
 * may be killed at any moment, so a turn's replies with popped elements leave before the replicas' stream,
 * and that before the other replies (`Server.sendAhead`).
 *
 * A thread gets a mark after such bytes, and shows in shared memory when it has reached it; the others wait
 * for that before they write anything later. The main thread never waits. Without replicas, or with one I/O
 * thread, there are no marks.
 */
import { Order } from './protocol.ts'
import type { RingWriter } from './ring.ts'

/** Each thread's mark has a cache line of its own. */
const LINE_WORDS = 16
/** The most that `io-threads` allows. */
const THREADS_MAX = 256

/** One thread's place in the order. */
export class Lane {
  readonly number: number
  readonly orders: RingWriter
  /** The last mark that it was given, modulo 2^32, and `WriteOrder.count` then. */
  mark: number
  markedAt = 0
  /** It follows the marks of the others up to this count. */
  follows = 0
  /** Whether it was given replies in this turn, after its last mark. */
  replied = false

  constructor(number: number, orders: RingWriter, mark: number) {
    this.number = number
    this.orders = orders
    this.mark = mark
  }
}

export class WriteOrder {
  /** The marks that the threads have reached. */
  readonly marks: Int32Array = new Int32Array(new SharedArrayBuffer(4 * LINE_WORDS * THREADS_MAX))
  private readonly lanes: Lane[] = []
  /** Number of marks given so far. */
  private count = 0

  add(number: number, orders: RingWriter): Lane {
    const lane = new Lane(number, orders, Atomics.load(this.marks, number * LINE_WORDS))
    this.lanes.push(lane)
    return lane
  }

  /** Its thread has ended, so nobody may wait for it. */
  remove(lane: Lane): void {
    this.lanes.splice(this.lanes.indexOf(lane), 1)
    reachMark(this.marks, lane.number, lane.mark)
  }

  reply(lane: Lane, id: number, buf: Uint8Array, start: number, end: number): void {
    if (lane.follows !== this.count) this.follow(lane)
    lane.orders.putBytes(id, buf, start, end)
    lane.replied = true
  }

  /** Bytes for a replica. */
  stream(lane: Lane, id: number, buf: Uint8Array, start: number, end: number): void {
    for (const other of this.lanes) if (other.replied && other !== lane) this.putMark(other, Order.mark)
    this.follow(lane)
    lane.orders.putBytes(id, buf, start, end)
    if (this.lanes.length > 1) this.putMark(lane, Order.mark)
  }

  /** Gives a thread its last mark. */
  finish(lane: Lane): void {
    this.putMark(lane, Order.lastMark)
  }

  /** Blocks for at most `ms`; returns whether the thread has reached the mark that it was given last. */
  waitFor(lane: Lane, ms: number): boolean {
    return awaitMark(this.marks, lane.number, lane.mark, ms)
  }

  private putMark(lane: Lane, kind: number): void {
    lane.mark = (lane.mark + 1) | 0
    lane.markedAt = ++this.count
    lane.replied = false
    lane.orders.put(kind, 0, lane.mark)
  }

  private follow(lane: Lane): void {
    for (const other of this.lanes) {
      if (other.markedAt > lane.follows && other !== lane)
        lane.orders.put(Order.follow, other.number, other.mark)
    }
    lane.follows = this.count
  }
}

export function reachMark(marks: Int32Array, thread: number, mark: number): void {
  Atomics.store(marks, thread * LINE_WORDS, mark)
  Atomics.notify(marks, thread * LINE_WORDS)
}

/** Blocks until that thread has reached the mark (true), or has made no progress for `ms` (false). */
export function awaitMark(marks: Int32Array, thread: number, mark: number, ms: number): boolean {
  for (;;) {
    const reached = Atomics.load(marks, thread * LINE_WORDS)
    if (((reached - mark) | 0) >= 0) return true
    if (Atomics.wait(marks, thread * LINE_WORDS, reached, ms) === 'timed-out') return false
  }
}
