/**
 * A queue of records from one thread to another, in memory that both use, without locks. A record has a kind,
 * the number of a connection and a value; one of the kind BYTES is followed by that many bytes.
 *
 * The writer never waits: what does not fit stays in its own memory, in order, and the reader rings the
 * writer's bell when there is room. The records are in an ordinary buffer, which the other thread reaches by
 * its address (`shared-memory.ts` says why); only the positions are in a SharedArrayBuffer.
 */
import { copyBytes } from '../../../../shared/bytes/copy.ts'
import { type Viewed, withView } from '../../../../shared/bytes/view.ts'
import type { Bell } from './bell.ts'

/** A power of two. */
export const RING_BYTES = 1 << 20
/** The most bytes in one record. */
export const RECORD_MAX = 65536

/** The kind that has bytes. Those of the users are 2 to 255. */
export const BYTES = 0
/** The next record is at the beginning of the buffer. */
const WRAP = 1

const MASK = RING_BYTES - 1
const HEADER = 8
const KIND_BITS = 8
const KIND_MASK = (1 << KIND_BITS) - 1

/** Positions count bytes modulo 2^32. Each of these words has a cache line of its own. */
const WRITTEN = 0
const READ = 16
const WANTS_ROOM = 32

export function ringPositions(): Int32Array {
  return new Int32Array(new SharedArrayBuffer(3 * 64))
}

function sizeOf(bytes: number): number {
  return HEADER + ((bytes + 7) & ~7)
}

/** A record for which the ring had no room. */
interface Waiting {
  readonly kind: number
  readonly id: number
  readonly value: number
  readonly bytes: Buffer<ArrayBuffer> | null
}

export class RingWriter {
  /** Whether records wait for room. */
  isFull = false
  private readonly bytes: Viewed
  private readonly words: Int32Array
  private readonly positions: Int32Array
  private readonly reader: Bell
  private written = 0
  private published = 0
  /** The reader's position at the last look. */
  private read = 0
  /** Those from `first` on still wait. */
  private readonly waiting: Waiting[] = []
  private first = 0

  constructor(memory: ArrayBuffer, positions: Int32Array, reader: Bell) {
    this.bytes = withView(Buffer.from(memory))
    this.words = new Int32Array(memory)
    this.positions = positions
    this.reader = reader
  }

  put(kind: number, id: number, value = 0): void {
    if (this.admits(0)) this.begin(kind, id, value, 0)
    else this.wait({ kind, id, value, bytes: null })
  }

  /** Copies `buf[start, end)` into one or more records. */
  putBytes(id: number, buf: Uint8Array, start: number, end: number): void {
    for (let from = start; from < end; from += RECORD_MAX) {
      const n = Math.min(RECORD_MAX, end - from)
      if (this.admits(n)) copyBytes(buf, from, this.bytes, this.begin(BYTES, id, n, n), n)
      else {
        const bytes = Buffer.allocUnsafeSlow(n)
        copyBytes(buf, from, bytes, 0, n)
        this.wait({ kind: BYTES, id, value: n, bytes })
      }
    }
  }

  /** Shows the reader everything that was put, as far as it fits, and wakes it. */
  publish(): void {
    if (this.isFull) this.refill()
    if (this.written === this.published) return
    this.published = this.written
    Atomics.store(this.positions, WRITTEN, this.written)
    this.reader.ring()
  }

  /** Whether `publish` would pass on a record that waits. */
  get canRefill(): boolean {
    return this.isFull && this.fits(this.waiting[this.first]!.bytes?.length ?? 0)
  }

  private admits(n: number): boolean {
    if (!this.isFull && this.fits(n)) return true
    this.publish()
    return !this.isFull && this.fits(n)
  }

  private fits(n: number): boolean {
    const size = sizeOf(n)
    const toEnd = RING_BYTES - (this.written & MASK)
    const mostUsed = RING_BYTES - (size > toEnd ? size + toEnd : size)
    if (((this.written - this.read) | 0) <= mostUsed) return true
    this.read = Atomics.load(this.positions, READ)
    return ((this.written - this.read) | 0) <= mostUsed
  }

  /** Writes the header of a record that fits; returns where its `n` bytes belong. */
  private begin(kind: number, id: number, value: number, n: number): number {
    const size = sizeOf(n)
    let at = this.written & MASK
    if (at + size > RING_BYTES) {
      this.words[at >> 2] = WRAP
      this.written = (this.written + RING_BYTES - at) | 0
      at = 0
    }
    this.words[at >> 2] = (id << KIND_BITS) | kind
    this.words[(at >> 2) + 1] = value
    this.written = (this.written + size) | 0
    return at + HEADER
  }

  private wait(record: Waiting): void {
    this.waiting.push(record)
    if (!this.isFull) Atomics.store(this.positions, WANTS_ROOM, 1)
    this.isFull = true
  }

  private refill(): void {
    const { waiting } = this
    while (this.canRefill) {
      const { kind, id, value, bytes } = waiting[this.first++]!
      const at = this.begin(kind, id, value, bytes?.length ?? 0)
      if (bytes !== null) {
        this.bytes.set(bytes, at)
        // Frees the memory now: a large reply consists of many such copies.
        bytes.buffer.transfer(0)
      }
      this.isFull = this.first < waiting.length
    }
    if (2 * this.first >= waiting.length) {
      waiting.splice(0, this.first)
      this.first = 0
    }
    if (!this.isFull) Atomics.store(this.positions, WANTS_ROOM, 0)
  }
}

export class RingReader {
  /** The record that `next` has found; its bytes are `bytes[at, at + value)` until the next call. */
  kind = BYTES
  id = 0
  value = 0
  at = 0
  readonly bytes: Viewed
  private readonly words: Int32Array
  private readonly positions: Int32Array
  private readonly writer: Bell
  private read = 0
  private released = 0
  /** The writer's position at the last `look`. */
  private written = 0

  constructor(memory: ArrayBuffer, positions: Int32Array, writer: Bell) {
    this.bytes = withView(Buffer.from(memory))
    this.words = new Int32Array(memory)
    this.positions = positions
    this.writer = writer
  }

  /** Whether there are records. `next` finds only those that this has seen, so a reader's work ends. */
  look(): boolean {
    this.written = Atomics.load(this.positions, WRITTEN)
    return this.written !== this.read
  }

  next(): boolean {
    if (this.read === this.written) return false
    if (((this.read - this.released) | 0) >= RING_BYTES / 4) this.release()
    this.read = this.recordAt(this.read)
    const at = this.read & MASK
    const word = this.words[at >> 2]!
    this.kind = word & KIND_MASK
    this.id = word >>> KIND_BITS
    this.value = this.words[(at >> 2) + 1]!
    this.at = at + HEADER
    this.read = (this.read + sizeOf(this.kind === BYTES ? this.value : 0)) | 0
    return true
  }

  /**
   * Joins the bytes of the next `count` records in `to`, except those of more than `longest` bytes, and
   * returns their length. `next` still finds these records.
   */
  preview(to: Viewed, count: number, longest: number): number {
    let length = 0
    let position = this.read
    for (let i = 0; i < count && position !== this.written; i++) {
      position = this.recordAt(position)
      const at = position & MASK
      const n = (this.words[at >> 2]! & KIND_MASK) === BYTES ? this.words[(at >> 2) + 1]! : 0
      if (n <= longest) {
        copyBytes(this.bytes, at + HEADER, to, length, n)
        length += n
      }
      position = (position + sizeOf(n)) | 0
    }
    return length
  }

  /** Gives the room of the records that were read back to the writer. */
  release(): void {
    if (this.released === this.read) return
    this.released = this.read
    Atomics.store(this.positions, READ, this.read)
    if (Atomics.load(this.positions, WANTS_ROOM) === 1) this.writer.ring()
  }

  private recordAt(position: number): number {
    const at = position & MASK
    return this.words[at >> 2] === WRAP ? (position + RING_BYTES - at) | 0 : position
  }
}
