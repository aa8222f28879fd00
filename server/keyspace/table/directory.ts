/**
 * The directory of a table (extendible hashing) maps each prefix of the hash to a segment. It doubles when a
 * segment has to split deeper than the prefixes reach, and halves when no segment needs their last bit any
 * more.
 */
import { assert } from '../../../shared/bytes/assert.ts'

export class Directory {
  /** log2 of the directory's length. */
  depth: number
  /** The segment (an arena reference) of each prefix; adjacent prefixes may share one. */
  segments: Int32Array
  /** How many hash bits determine the segment of a prefix. */
  localDepth: Uint8Array
  /** Number of keys in the segment, stored at the first prefix that leads to it. */
  counts: Int32Array

  constructor() {
    this.depth = 0
    this.segments = new Int32Array(1)
    this.localDepth = new Uint8Array(1)
    this.counts = new Int32Array(1)
  }

  get length(): number {
    return this.segments.length
  }

  /** The prefix of a hash. */
  index(hash: number): number {
    return this.depth === 0 ? 0 : hash >>> (32 - this.depth)
  }

  /** The first prefix that leads to the same segment as `i`. */
  first(i: number): number {
    const shared = this.depth - this.localDepth[i]!
    return (i >>> shared) << shared
  }

  /** The prefix after the last one that leads to the same segment as `i`. */
  rangeEnd(i: number): number {
    const shared = this.depth - this.localDepth[i]!
    return ((i >>> shared) + 1) << shared
  }

  /** The hash at which prefix `i` begins, unsigned; 0 after the last prefix. */
  position(i: number): number {
    return i >= this.length ? 0 : (i << (32 - this.depth)) >>> 0
  }

  /** References of all segments, each once. */
  distinct(): number[] {
    const found: number[] = []
    for (let i = 0; i < this.length; i = this.rangeEnd(i)) {
      if (this.segments[i] !== 0) found.push(this.segments[i]!)
    }
    return found
  }

  /** Creates a segment for each prefix of `depth` bits. */
  spread(depth: number, newSegment: () => number): void {
    this.depth = depth
    this.segments = new Int32Array(1 << depth).map(newSegment)
    this.localDepth = new Uint8Array(1 << depth).fill(depth)
    this.counts = new Int32Array(1 << depth)
  }

  /** Makes the prefixes one bit longer. */
  double(): void {
    const length = this.length
    const segments = new Int32Array(length * 2)
    const localDepth = new Uint8Array(length * 2)
    const counts = new Int32Array(length * 2)
    for (let i = 0; i < length; i++) {
      segments[2 * i] = segments[2 * i + 1] = this.segments[i]!
      localDepth[2 * i] = localDepth[2 * i + 1] = this.localDepth[i]!
      counts[2 * i] = this.counts[i]!
    }
    this.segments = segments
    this.localDepth = localDepth
    this.counts = counts
    this.depth++
  }

  /** Makes the prefixes one bit shorter, if no segment needs the last bit. */
  halve(): void {
    if (this.localDepth.some(depth => depth === this.depth)) return
    const half = this.length >>> 1
    this.segments = this.segments.filter((_, i) => i % 2 === 0)
    this.localDepth = this.localDepth.filter((_, i) => i % 2 === 0)
    this.counts = this.counts.filter((_, i) => i % 2 === 0)
    assert(this.length === half, 'a directory halves')
    this.depth--
  }
}
