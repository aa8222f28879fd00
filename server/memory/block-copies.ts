/**
 * Copies blocks out of an arena that another thread may be changing, into an arena of its own. What it reads
 * may be nonsense: a reference that leads nowhere, half of a length. So it reads words and copies bytes only
 * where there is memory; and because its own memory is limited, a loop that copies a block at each step
 * always ends. Whether the copies are consistent is checked later.
 */
import { copyBytes } from '../../shared/bytes/copy.ts'
import { Arena } from './arena.ts'
import { advanced, byteIndex, granuleBytes, segmentIndex, unitReference, wordIndex } from './reference.ts'
import { SEGMENT_BYTES, SEGMENT_UNITS } from './size-classes.ts'

/** The most segments that all copies together may use. */
const SEGMENTS_MAX = 16

export class BlockCopies {
  /** The other thread's arena. */
  readonly source: Arena
  /** Returns whether there is time for more copies; called now and then. */
  private readonly goesOn: () => boolean
  /** The arena that holds the copies. */
  readonly arena = new Arena()
  /** References of the copies, in the order of `list`. */
  refs = new Int32Array(256)
  count = 0
  /** Where the next copy goes: a segment of `arena`, from 1 on, and a position there. */
  private segment = 0
  private at: number = SEGMENT_BYTES

  constructor(source: Arena, goesOn: () => boolean) {
    this.source = source
    this.goesOn = goesOn
  }

  /** Bytes used by copies, including unused space between them. */
  get used(): number {
    return (this.segment - 1) * SEGMENT_BYTES + this.at
  }

  /** Discards all copies; their memory is reused. */
  clear(): void {
    this.count = 0
    this.segment = 0
    this.at = SEGMENT_BYTES
  }

  /** Frees the memory of the copies at once; no more can be made. */
  free(): void {
    for (const { buffer } of this.arena.bytes.splice(1)) (buffer as ArrayBuffer).transfer(0)
  }

  /** The word `at` of a block of the other thread; 0 where no memory is known. */
  word(ref: number, at: number): number {
    return this.source.words[segmentIndex(ref)]?.[wordIndex(ref) + at] ?? 0
  }

  /**
   * Copies `size` bytes of a block, starting at byte `from`; returns the copy's reference, 0 when that is not
   * possible.
   */
  copy(ref: number, from: number, size: number): number {
    const bytes = this.source.bytes[segmentIndex(ref)]
    const start = byteIndex(ref) + from
    if (bytes === undefined || !(from >= 0 && size > 0 && start + size <= bytes.length)) return 0
    if (this.at + size > SEGMENT_BYTES && !this.nextSegment()) return 0
    const { arena, at, segment } = this
    copyBytes(bytes, start, arena.bytes[segment]!, at, size)
    this.at = (at + size + granuleBytes() - 1) & -granuleBytes()
    return advanced(unitReference(segment * SEGMENT_UNITS), at)
  }

  private nextSegment(): boolean {
    if (this.segment === SEGMENTS_MAX || !this.goesOn()) return false
    const segment = ++this.segment
    this.at = 0
    const { arena } = this
    if (arena.bytes.length <= segment) arena.show(segment, Buffer.allocUnsafeSlow(SEGMENT_BYTES))
    return true
  }

  /** Adds a copy to `refs`. */
  list(ref: number): void {
    if (this.count === this.refs.length) {
      const longer = new Int32Array(2 * this.count)
      longer.set(this.refs)
      this.refs = longer
    }
    this.refs[this.count++] = ref
  }
}
