/** Kinds of ordered sets in a stream: by ID (nodes, pending entries), by name, and by arrival. */
import { compareBytes } from '../../../shared/bytes/text.ts'
import type { Arena } from '../../memory/arena.ts'
import { doubleIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { OrderedRefs } from './ordered-refs.ts'
import { StreamId } from './stream-id.ts'

/** Blocks that begin with an ID. */
export class IdIndex extends OrderedRefs {
  private readonly key: StreamId

  constructor(arena: Arena) {
    super(arena)
    this.key = new StreamId()
  }

  protected order(ref: number): number {
    return this.key.compareAt(this.arena.words[segmentIndex(ref)]!, wordIndex(ref))
  }

  /** Negative when `id` is less than the ID of the block. */
  compare(id: StreamId, ref: number): number {
    return id.compareAt(this.arena.words[segmentIndex(ref)]!, wordIndex(ref))
  }

  /** Moves to the first reference with an ID >= `id`; true when it is equal. */
  find(id: StreamId): boolean {
    this.key.set(id)
    return this.seek()
  }

  /** Moves to the first reference with an ID > `id`; returns it, 0 when there is none. */
  findNext(id: StreamId): number {
    return this.find(id) ? this.next() : this.current
  }

  /** The block with this ID, or 0. */
  get(id: StreamId): number {
    return this.find(id) ? this.current : 0
  }

  /** Moves to the last reference with an ID <= `id`; returns it, 0 when there is none. */
  findLast(id: StreamId): number {
    return this.find(id) ? this.current : this.previous()
  }
}

/** Blocks whose first word is the length of their name, which begins after `nameAt` bytes. */
export class NameIndex extends OrderedRefs {
  private readonly nameAt: number
  private buf: Uint8Array
  private off: number
  private len: number

  constructor(arena: Arena, nameAt: number) {
    super(arena)
    this.nameAt = nameAt
    this.buf = new Uint8Array(0)
    this.off = 0
    this.len = 0
  }

  protected order(ref: number): number {
    const segment = segmentIndex(ref)
    const at = doubleIndex(ref)
    const length = this.arena.words[segment]![at << 1]!
    const bytes = this.arena.bytes[segment]!
    return compareBytes(this.buf, this.off, this.len, bytes, (at << 3) + this.nameAt, length)
  }

  /**
   * Moves to the first name that is not less than `buf[off, off + len)`; returns its block if it is equal, or
   * 0.
   */
  get(buf: Uint8Array, off: number, len: number): number {
    this.buf = buf
    this.off = off
    this.len = len
    return this.seek() ? this.current : 0
  }
}

/** Blocks in the order in which they were added; each stores its rank as a double at word `rankAt`. */
export class Queue extends OrderedRefs {
  private readonly rankAt: number
  private rank: number

  constructor(arena: Arena, rankAt: number) {
    super(arena)
    this.rankAt = rankAt >>> 1
    this.rank = 0
  }

  protected order(ref: number): number {
    return this.rank - this.rankOf(ref)
  }

  private rankOf(ref: number): number {
    return this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref) + this.rankAt]!
  }

  /** Adds a block after all others. */
  push(ref: number): void {
    const last = this.last()
    const rank = last === 0 ? 0 : this.rankOf(last) + 1
    this.arena.doubles[segmentIndex(ref)]![doubleIndex(ref) + this.rankAt] = rank
    this.append(ref)
  }

  /** Moves to a block that is in the queue. */
  find(ref: number): void {
    this.rank = this.rankOf(ref)
    this.seek()
  }
}
