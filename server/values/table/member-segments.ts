/**
 * The structure of a member table (see `member-table.ts`): the root block, the directory, the segments of
 * buckets, and how they are split and merged. It uses extendible hashing like the keyspace's table, but
 * everything is in the arena, including the directory; an object of this class serves all tables, one after
 * the other.
 *
 *   root       count | log2 of a segment's buckets (8 bits), depth (8) | directory (at depth 0 the only
 *              segment) | progress of freeing | total size in bytes (a double) | the owner's part
 *   directory  per hash prefix two words: segment | its depth (8 bits), and its entries (24) at its
 *              first prefix
 *   segment    buckets (`memory/buckets.ts`), whose word 3 counts the entries stored further on
 */

import { hashBytes } from '../../../shared/bytes/hash.ts'
import type { Arena } from '../../memory/arena.ts'
import {
  BUCKET_BYTES,
  BUCKET_ENTRIES,
  BUCKET_WORDS,
  emptyEntry,
  homeBucket,
  MAX_BITS,
  occupy,
  REFS,
  vacate,
} from '../../memory/buckets.ts'
import { prefetchBlocks } from '../../memory/prefetch-blocks.ts'
import { byteIndex, doubleIndex, segmentIndex, wordIndex } from '../../memory/reference.ts'
import { contentAt, readLength } from './member-entry.ts'

/** Size of the root block without the owner's part. */
export const ROOT_BYTES = 24
export const SHAPE = 1
export const DIRECTORY = 2
export const PROGRESS = 3
/** Index in doubles. */
const BYTES = 2

const COUNT_MASK = 0xffffff
export const DEPTH_SHIFT = 24
/** The most that `reserve` allocates per entry. */
const RESERVED_BYTES = 16
/** Loops over a segment prefetch the entries of so many words of it at a time. */
export const AHEAD_WORDS = 256
const ahead = new Int32Array(AHEAD_WORDS)
const NO_WORDS = new Int32Array(0)

export class MemberSegments {
  readonly arena: Arena
  /** Bytes before an entry's length: the score in a sorted set. */
  readonly prefix: number
  /** The root block of the open table, and its position. */
  root: number
  rootWords: Int32Array
  rootAt: number
  count: number
  protected bits: number
  protected depth: number
  private dirWords: Int32Array
  private dirAt: number
  /**
   * Where the last entry was found or inserted: bucket (index of its first word in `foundWords`) and index;
   * and the hash of its key.
   */
  protected hash: number
  protected foundWords: Int32Array
  protected foundBucket: number
  protected foundEntry: number

  constructor(arena: Arena, prefix: number) {
    this.arena = arena
    this.prefix = prefix
    this.root = 0
    this.rootWords = NO_WORDS
    this.rootAt = 0
    this.count = 0
    this.bits = 0
    this.depth = 0
    this.dirWords = NO_WORDS
    this.dirAt = 0
    this.hash = 0
    this.foundWords = NO_WORDS
    this.foundBucket = 0
    this.foundEntry = 0
  }

  /**
   * Creates and opens an empty table for `expected` entries, with `extra` zeroed bytes after ROOT_BYTES for
   * the owner. Returns its root.
   */
  create(extra: number, expected = 0): number {
    const size = ROOT_BYTES + extra
    const root = this.arena.alloc(size)
    const words = this.arena.words[segmentIndex(root)]!
    const at = wordIndex(root)
    words.fill(0, at, at + ((size + 3) >>> 2))
    let bits = 0
    while (bits < MAX_BITS && expected > limitOf(bits)) bits++
    words[at + SHAPE] = bits
    this.open(root)
    this.addBytes(this.arena.goodSize(size))
    return root
  }

  /**
   * Grows the table at once as far as `count` entries would, which saves hashing them again at each
   * split. Does nothing when the arena is short of room.
   */
  reserve(count: number): void {
    // Of segments that are just full on average, half would never split.
    const full = BUCKET_ENTRIES << MAX_BITS
    if (count <= full || this.depth > 0 || !this.arena.allows(count * RESERVED_BYTES)) return
    this.rootWords[this.rootAt + DIRECTORY] ||= this.newSegment()
    if (this.bits < MAX_BITS) this.resizeOnly(MAX_BITS)
    this.grow()
    for (;;) {
      for (let i = 0; i < 1 << this.depth; i += 2) this.split(i)
      if (count <= full * (1 << this.depth)) return
      this.double()
    }
  }

  /** Opens the table with this root. */
  open(root: number): void {
    const words = this.arena.words[segmentIndex(root)]!
    const at = wordIndex(root)
    this.root = root
    this.rootWords = words
    this.rootAt = at
    this.count = words[at]!
    const shape = words[at + SHAPE]!
    this.bits = shape & 0xff
    this.depth = shape >>> 8
    if (this.depth > 0) this.openDirectory()
  }

  private openDirectory(): void {
    const ref = this.rootWords[this.rootAt + DIRECTORY]!
    this.dirWords = this.arena.words[segmentIndex(ref)]!
    this.dirAt = wordIndex(ref)
  }

  /** Size of the table and its entries in bytes, in whole blocks. */
  bytes(): number {
    return this.arena.doubles[segmentIndex(this.root)]![doubleIndex(this.root) + BYTES]!
  }

  /** Adds to the size of the value what the owner has allocated for it, such as the tree of a sorted set. */
  addBytes(bytes: number): void {
    this.arena.doubles[segmentIndex(this.root)]![doubleIndex(this.root) + BYTES]! += bytes
  }

  hashOf(ref: number): number {
    const bytes = this.arena.bytes[segmentIndex(ref)]!
    const at = byteIndex(ref) + this.prefix
    return hashBytes(bytes, contentAt(bytes, at), readLength(bytes, at))
  }

  /** Prefetches the entries of the buckets in AHEAD_WORDS words of a segment. */
  protected prefetch(words: Int32Array, from: number): void {
    // A table of one segment is likely to be in the cache.
    if (this.depth > 0) this.gather(words, from, ahead)
  }

  /** `prefetch` that also lists the entries in `refs`; returns their number. */
  protected gather(words: Int32Array, from: number, refs: Int32Array): number {
    const end = from + Math.min(AHEAD_WORDS, BUCKET_WORDS << this.bits)
    let count = 0
    for (let w = from; w < end; w += BUCKET_WORDS) {
      for (let entry = REFS; entry < BUCKET_WORDS; entry++) {
        const ref = words[w + entry]!
        refs[count] = ref
        // Counts it unless it is 0, without a branch that could not be predicted.
        count += 1 - (Math.clz32(ref) >>> 5)
      }
    }
    prefetchBlocks(this.arena, refs, 0, count)
    return count
  }

  // Segments and prefixes
  // ---------------------------------------------------------------------------------------

  protected segmentOf(hash: number): number {
    if (this.depth === 0) return this.rootWords[this.rootAt + DIRECTORY]!
    return this.dirWords[this.dirAt + ((hash >>> (32 - this.depth)) << 1)]!
  }

  protected segmentAt(i: number): number {
    return this.depth === 0 ? this.rootWords[this.rootAt + DIRECTORY]! : this.dirWords[this.dirAt + (i << 1)]!
  }

  private localDepth(i: number): number {
    return this.depth === 0 ? 0 : this.dirWords[this.dirAt + (i << 1) + 1]! >>> DEPTH_SHIFT
  }

  private countAt(first: number): number {
    return this.dirWords[this.dirAt + (first << 1) + 1]! & COUNT_MASK
  }

  /** The first prefix that leads to the same segment as `i`. */
  protected first(i: number): number {
    const shared = this.depth - this.localDepth(i)
    return (i >>> shared) << shared
  }

  /** The prefix after the last one that leads to the same segment as `i`. */
  protected rangeEnd(i: number): number {
    const shared = this.depth - this.localDepth(i)
    return ((i >>> shared) + 1) << shared
  }

  /** Maps the prefixes `[from, to)` to a segment of depth `depth` that contains `count` entries. */
  private point(from: number, to: number, segment: number, depth: number, count: number): void {
    for (let i = from; i < to; i++) {
      const at = this.dirAt + (i << 1)
      this.dirWords[at] = segment
      this.dirWords[at + 1] = depth << DEPTH_SHIFT
    }
    this.dirWords[this.dirAt + (from << 1) + 1]! |= count
  }

  /** The bucket in which the search for a hash begins, as a reference; 0 when there is none. */
  homeOf(hash: number): number {
    const segment = this.segmentOf(hash)
    return segment === 0 ? 0 : homeBucket(segment, this.bits, hash)
  }

  // Entries come and go
  // -----------------------------------------------------------------------------------------

  /** Inserts an entry whose key has the current hash and is not in the table. */
  protected link(ref: number): void {
    if (this.depth === 0) {
      if (this.rootWords[this.rootAt + DIRECTORY] === 0) {
        this.rootWords[this.rootAt + DIRECTORY] = this.newSegment()
      } else if (this.count >= limitOf(this.bits)) this.grow()
    }
    if (this.depth > 0) this.countOne()
    this.setCount(this.count + 1)
    this.place(this.segmentOf(this.hash), this.hash, ref)
  }

  /** Removes the found entry from the table without freeing it. */
  protected unlink(): void {
    const words = this.foundWords
    const w = this.foundBucket
    vacate(words, w, this.foundEntry)
    const base = wordIndex(this.segmentOf(this.hash))
    const mask = (1 << this.bits) - 1
    let bucket = (this.hash & 0xff) >>> (MAX_BITS - this.bits)
    for (let at = base + (bucket << 4); at !== w; at = base + (bucket << 4)) {
      words[at + 3]!--
      bucket = (bucket + 1) & mask
    }
    this.setCount(this.count - 1)
    if (this.depth === 0) {
      if (this.bits > 0 && this.count < limitOf(this.bits) >>> 3) this.resizeOnly(this.bits - 1)
      return
    }
    const first = this.first(this.hash >>> (32 - this.depth))
    this.dirWords[this.dirAt + (first << 1) + 1]!--
    if (this.countAt(first) < limitOf(MAX_BITS) >>> 3) this.merge(first)
  }

  private setCount(count: number): void {
    this.count = count
    this.rootWords[this.rootAt] = count
  }

  /** Counts one more entry in the segment of the current hash, which is split until it has room. */
  private countOne(): void {
    for (;;) {
      const first = this.first(this.hash >>> (32 - this.depth))
      if (this.countAt(first) < limitOf(MAX_BITS)) {
        this.dirWords[this.dirAt + (first << 1) + 1]!++
        return
      }
      if (this.localDepth(first) === this.depth) this.double()
      else this.split(first)
    }
  }

  private place(segment: number, hash: number, ref: number): void {
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    const mask = (1 << this.bits) - 1
    let bucket = (hash & 0xff) >>> (MAX_BITS - this.bits)
    for (;;) {
      const w = base + (bucket << 4)
      const entry = emptyEntry(words, w)
      if (entry >= 0) {
        occupy(words, w, entry, hash, ref)
        this.foundWords = words
        this.foundBucket = w
        this.foundEntry = entry
        return
      }
      words[w + 3]!++
      bucket = (bucket + 1) & mask
    }
  }

  // Growing and shrinking
  // ---------------------------------------------------------------------------------------

  private newSegment(): number {
    const ref = this.arena.alloc(BUCKET_BYTES << this.bits)
    const base = wordIndex(ref)
    this.arena.words[segmentIndex(ref)]!.fill(0, base, base + (BUCKET_WORDS << this.bits))
    this.addBytes(this.arena.goodSize(BUCKET_BYTES << this.bits))
    return ref
  }

  protected freeSegment(ref: number, bits: number): void {
    this.addBytes(-this.arena.goodSize(BUCKET_BYTES << bits))
    this.arena.free(ref, BUCKET_BYTES << bits)
  }

  /**
   * The only segment is full: replaces it by a larger one, or creates a directory of one prefix, which then
   * splits it.
   */
  private grow(): void {
    if (this.bits < MAX_BITS) {
      this.resizeOnly(this.bits + 1)
      return
    }
    const segment = this.rootWords[this.rootAt + DIRECTORY]!
    const directory = this.arena.alloc(16)
    this.addBytes(this.arena.goodSize(16))
    this.setDirectory(directory, 1)
    this.point(0, 2, segment, 0, this.count)
  }

  private resizeOnly(bits: number): void {
    const old = this.rootWords[this.rootAt + DIRECTORY]!
    const oldBits = this.bits
    this.bits = bits
    this.rootWords[this.rootAt + SHAPE] = bits
    const segment = this.newSegment()
    this.rootWords[this.rootAt + DIRECTORY] = segment
    this.move(old, oldBits, segment, segment, 0)
  }

  private setDirectory(ref: number, depth: number): void {
    this.depth = depth
    this.rootWords[this.rootAt + DIRECTORY] = ref
    this.rootWords[this.rootAt + SHAPE] = this.bits | (depth << 8)
    this.openDirectory()
  }

  /** Makes the directory's prefixes one bit longer. */
  private double(): void {
    const { dirWords, dirAt, depth } = this
    const old = this.rootWords[this.rootAt + DIRECTORY]!
    const wider = this.arena.alloc(16 << depth)
    this.addBytes(this.arena.goodSize(16 << depth) - this.arena.goodSize(8 << depth))
    this.setDirectory(wider, depth + 1)
    for (let i = 0; i < 1 << depth; i++) {
      const segment = dirWords[dirAt + (i << 1)]!
      const meta = dirWords[dirAt + (i << 1) + 1]!
      this.point(2 * i, 2 * i + 2, segment, meta >>> DEPTH_SHIFT, meta & COUNT_MASK)
    }
    this.arena.free(old, 8 << depth)
  }

  private split(from: number): void {
    const end = this.rangeEnd(from)
    const middle = (from + end) >>> 1
    const depth = this.localDepth(from) + 1
    const count = this.countAt(from)
    const old = this.segmentAt(from)
    const low = this.newSegment()
    const high = this.newSegment()
    const moved = this.move(old, this.bits, low, high, 32 - depth)
    this.point(from, middle, low, depth, count - moved)
    this.point(middle, end, high, depth, moved)
  }

  /** Merges a thinly filled segment with its other half, if both easily fit into one. */
  private merge(first: number): void {
    const depth = this.localDepth(first)
    if (depth === 0) return
    const span = 1 << (this.depth - depth)
    const other = first ^ span
    if (this.localDepth(other) !== depth) return
    const sum = this.countAt(first) + this.countAt(other)
    if (sum > limitOf(MAX_BITS) >>> 1) return
    const low = Math.min(first, other)
    const kept = this.segmentAt(low)
    this.move(this.segmentAt(low + span), this.bits, kept, kept, 0)
    this.point(low, low + 2 * span, kept, depth - 1, sum)
    if (depth === this.depth) this.halve()
  }

  /**
   * Makes the directory's prefixes shorter while no segment needs the last bit; without any bits, the only
   * segment needs no directory.
   */
  private halve(): void {
    while (this.depth > 0) {
      const { dirWords, dirAt, depth } = this
      for (let i = 0; i < 1 << depth; i++) if (this.localDepth(i) === depth) return
      const old = this.rootWords[this.rootAt + DIRECTORY]!
      if (depth === 1) {
        const segment = dirWords[dirAt]!
        this.depth = 0
        this.rootWords[this.rootAt + DIRECTORY] = segment
        this.rootWords[this.rootAt + SHAPE] = this.bits
        this.addBytes(-this.arena.goodSize(16))
      } else {
        const half = this.arena.alloc(4 << depth)
        this.addBytes(this.arena.goodSize(4 << depth) - this.arena.goodSize(8 << depth))
        this.setDirectory(half, depth - 1)
        for (let i = 0; i < 1 << (depth - 1); i++) {
          const meta = dirWords[dirAt + (i << 2) + 1]!
          this.dirWords[this.dirAt + (i << 1)] = dirWords[dirAt + (i << 2)]!
          this.dirWords[this.dirAt + (i << 1) + 1] = meta
        }
      }
      this.arena.free(old, 8 << depth)
    }
  }

  /**
   * Moves all entries of `old` to `low`, or to `high` where hash bit `bit` is set; returns the number of the
   * latter. Frees `old`.
   */
  private move(old: number, oldBits: number, low: number, high: number, bit: number): number {
    const words = this.arena.words[segmentIndex(old)]!
    const base = wordIndex(old)
    let moved = 0
    for (let w = base, end = base + (BUCKET_WORDS << oldBits); w < end; w += BUCKET_WORDS) {
      if (((w - base) & (AHEAD_WORDS - 1)) === 0) this.prefetch(words, w)
      for (let entry = REFS; entry < BUCKET_WORDS; entry++) {
        const ref = words[w + entry]!
        if (ref === 0) continue
        const hash = this.hashOf(ref)
        if (low !== high && ((hash >>> bit) & 1) === 1) {
          this.place(high, hash, ref)
          moved++
        } else this.place(low, hash, ref)
      }
    }
    this.freeSegment(old, oldBits)
    return moved
  }
}

/**
 * The number of entries at which a segment grows or splits: 87% of its capacity; tiny segments are filled
 * completely.
 */
function limitOf(bits: number): number {
  const entries = BUCKET_ENTRIES << bits
  return bits < 3 ? entries - 2 : entries - (entries >>> 3)
}
