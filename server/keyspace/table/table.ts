/**
 * The table finds records by their key. It uses extendible hashing: a directory, indexed by the hash's high
 * bits, of segments that are split one at a time, so growing never stalls (Redis rehashes gradually between
 * two tables instead).
 *
 * This file inserts and removes records, and splits and merges segments. Its base classes have the lookups
 * (`table-lookup.ts`) and the snapshots (`table-snapshots.ts`). They are one object, so that a request
 * follows no further pointer.
 */
import {
  BUCKET_BYTES,
  BUCKET_ENTRIES,
  BUCKET_WORDS,
  emptyEntry,
  MAX_BITS,
  occupy,
  REFS,
  vacate,
} from '../../memory/buckets.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { ALL_ENTRIES, withClaim } from './bucket-claim.ts'
import { touchRecords } from './record-key.ts'
import { MIN_BITS } from './table-lookup.ts'
import { eachRecord } from './table-segments.ts'
import { TableSnapshots } from './table-snapshots.ts'

/** The fill of segments that `reserve` plans for: few segments then have to split. */
const RESERVED_FILL = 0.83
/** The most segments (16 KiB each) that `reserve` creates, as a power of two, whatever is announced. */
const RESERVED_DEPTH_MAX = 13

export class Table extends TableSnapshots {
  /** The number of records that are never evicted (BLESS); their database counts them. */
  blessed = 0

  private warmed = 0

  /** Adds a record whose key is known to be absent; it becomes the found record. */
  insert(hash: number, ref: number): void {
    let i = this.directory.index(hash)
    if (this.directory.segments[i] === 0) this.directory.segments[0] = this.newSegment()
    while (this.directory.counts[this.directory.first(i)]! >= this.limit()) {
      this.grow(i)
      i = this.directory.index(hash)
    }
    this.directory.counts[this.directory.first(i)]!++
    this.count++
    this.place(this.directory.segments[i]!, hash, ref)
  }

  /** Prepares an empty table for this many records: it gets its segments now and has to split few later. */
  reserve(records: number): void {
    if (this.count > 0 || this.directory.segments[0] !== 0) return
    const perSegment = (BUCKET_ENTRIES << MAX_BITS) * RESERVED_FILL
    if (records < perSegment) return
    this.bits = MAX_BITS
    this.mask = (1 << MAX_BITS) - 1
    const depth = Math.ceil(Math.log2(records / perSegment))
    this.directory.spread(Math.min(depth, RESERVED_DEPTH_MAX), () => this.newSegment())
  }

  /** Puts another record in the place of the found one. */
  replaceFound(ref: number): void {
    this.foundWords[this.foundBucket + REFS + this.foundEntry] = ref
  }

  /** Removes the found record from the table, but does not free it; `hash` is its key's. */
  removeFound(hash: number): void {
    const words = this.foundWords
    const w = this.foundBucket
    vacate(words, w, this.foundEntry)
    const i = this.directory.index(hash)
    const base = wordIndex(this.directory.segments[i]!)
    let bucket = (hash & 0xff) >>> (MAX_BITS - this.bits)
    for (let at = base + (bucket << 4); at !== w; at = base + (bucket << 4)) {
      this.countOverflow(words, at, -1)
      bucket = (bucket + 1) & this.mask
    }
    this.count--
    const first = this.directory.first(i)
    this.directory.counts[first]!--
    if (this.directory.counts[first]! < this.limit() >>> 3) this.shrink(first)
  }

  private countOverflow(words: Int32Array, w: number, change: number): void {
    // During a snapshot another thread may be claiming this bucket.
    if (this.visitor === null) words[w + 3]! += change
    else Atomics.add(words, w + 3, change)
  }

  /** The record that was found or inserted last has begun (1) or ceased (-1) to expire. */
  countExpiring(_change: 1 | -1): void {}

  // Compaction
  // ---------------------------------------------------------------------------------------------------------

  /** The segment that has a hash, 0 for none. */
  segmentOf(hash: number): number {
    return this.directory.segments[this.directory.index(hash)]!
  }

  /** The hash at which the next segment begins, 0 after the last. */
  segmentEnd(hash: number): number {
    return this.directory.position(this.directory.rangeEnd(this.directory.index(hash)))
  }

  get segmentWords(): number {
    return BUCKET_WORDS << this.bits
  }

  /** Moves the only segment of a small table out of an evacuated page; larger segments lie in no page. */
  compact(_hash: number): void {
    if (this.arena.isEvacuated(this.directory.segments[0]!)) this.resizeOnly(this.bits)
  }

  // Taking apart
  // ----------------------------------------------------------------------------------------------------

  /**
   * Frees part of a table that is no longer used: at least one segment, whose records are passed to `free`;
   * true when nothing is left. For FLUSHALL in slices.
   */
  dismantle(free: (ref: number) => void): boolean {
    let i = this.directory.length - 1
    while (i >= 0 && this.directory.segments[i] === 0) i--
    if (i < 0) {
      this.count = 0
      return true
    }
    const segment = this.directory.segments[i]!
    eachRecord(this.arena, segment, this.bits, free)
    this.count -= this.directory.counts[this.directory.first(i)]!
    this.directory.segments.fill(0, this.directory.first(i), this.directory.rangeEnd(i))
    this.arena.free(segment, BUCKET_BYTES << this.bits)
    this.bytes -= BUCKET_BYTES << this.bits
    return false
  }

  // Structure
  // -------------------------------------------------------------------------------------------------------

  /** The number of keys at which a segment splits: 87% of its capacity; tiny ones are filled completely. */
  private limit(): number {
    const entries = BUCKET_ENTRIES << this.bits
    return this.bits < 3 ? entries - 2 : entries - (entries >>> 3)
  }

  private newSegment(): number {
    const ref = this.arena.alloc(BUCKET_BYTES << this.bits)
    this.bytes += BUCKET_BYTES << this.bits
    const words = this.arena.words[segmentIndex(ref)]!
    const base = wordIndex(ref)
    words.fill(0, base, base + (BUCKET_WORDS << this.bits))
    const state = withClaim(0, this.version, this.visitor === null ? 0 : ALL_ENTRIES)
    for (let bucket = 0; bucket <= this.mask; bucket++) words[base + (bucket << 4) + 3] = state
    return ref
  }

  private place(segment: number, hash: number, ref: number): void {
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    let bucket = (hash & 0xff) >>> (MAX_BITS - this.bits)
    for (;;) {
      const w = base + (bucket << 4)
      const entry = emptyEntry(words, w)
      if (entry >= 0) {
        if (this.visitor !== null) this.visitEntries(words, w, 1 << entry)
        occupy(words, w, entry, hash, ref)
        this.foundWords = words
        this.foundBucket = w
        this.foundEntry = entry
        return
      }
      this.countOverflow(words, w, 1)
      bucket = (bucket + 1) & this.mask
    }
  }

  /** Makes room at directory index `i`: enlarges the only segment, or splits one. */
  private grow(i: number): void {
    if (this.bits < MAX_BITS) {
      this.resizeOnly(this.bits + 1)
      return
    }
    if (this.directory.localDepth[i] === this.directory.depth) {
      this.directory.double()
      this.split(i * 2)
    } else this.split(i)
  }

  private resizeOnly(bits: number): void {
    const old = this.directory.segments[0]!
    const oldBits = this.bits
    if (this.visitor !== null) this.visitAll(old)
    this.bits = bits
    this.mask = (1 << bits) - 1
    const segment = this.newSegment()
    this.directory.segments[0] = segment
    this.move(old, oldBits, segment, segment, 0)
  }

  private split(i: number): void {
    const from = this.directory.first(i)
    const end = this.directory.rangeEnd(i)
    const middle = (from + end) >>> 1
    const old = this.directory.segments[from]!
    if (this.visitor !== null) this.visitAll(old)
    const low = this.newSegment()
    const high = this.newSegment()
    this.directory.segments.fill(low, from, middle)
    this.directory.segments.fill(high, middle, end)
    this.directory.localDepth.fill(this.directory.localDepth[from]! + 1, from, end)
    const moved = this.move(old, this.bits, low, high, 32 - this.directory.localDepth[from]!)
    this.directory.counts[from]! -= moved
    this.directory.counts[middle] = moved
  }

  /**
   * Moves all records of `old` to `low`, or to `high` where hash bit `bit` is set; returns the number of the
   * latter. Frees `old`.
   */
  private move(old: number, oldBits: number, low: number, high: number, bit: number): number {
    const words = this.arena.words[segmentIndex(old)]!
    const base = wordIndex(old)
    // The found record's bucket may be in memory that is freed here.
    this.forget()
    let moved = 0
    for (let w = base, end = base + (BUCKET_WORDS << oldBits); w < end; w += BUCKET_WORDS) {
      this.warmed ^= touchRecords(this.arena, words, w)
      for (let entry = REFS; entry < 16; entry++) {
        const ref = words[w + entry]!
        if (ref === 0) continue
        const hash = this.hashOf(ref)
        if (low !== high && ((hash >>> bit) & 1) === 1) {
          this.place(high, hash, ref)
          moved++
        } else this.place(low, hash, ref)
      }
    }
    this.arena.retire(old, BUCKET_BYTES << oldBits)
    this.bytes -= BUCKET_BYTES << oldBits
    return moved
  }

  /**
   * Frees memory around a thinly filled segment: merges it with its other half, or halves the only segment.
   */
  private shrink(first: number): void {
    const local = this.directory.localDepth[first]!
    if (local === 0) {
      if (this.bits > MIN_BITS && this.directory.depth === 0) this.resizeOnly(this.bits - 1)
      return
    }
    const span = 1 << (this.directory.depth - local)
    const other = first ^ span
    if (this.directory.localDepth[other] !== local) return
    const sum = this.directory.counts[first]! + this.directory.counts[other]!
    if (sum > this.limit() >>> 1) return
    const low = Math.min(first, other)
    const [a, b] = [this.directory.segments[low]!, this.directory.segments[low + span]!]
    if (this.visitor !== null) {
      this.visitAll(a)
      this.visitAll(b)
    }
    this.move(b, this.bits, a, a, 0)
    this.directory.segments.fill(a, low, low + 2 * span)
    this.directory.localDepth.fill(local - 1, low, low + 2 * span)
    this.directory.counts[low] = sum
    this.directory.counts[low + span] = 0
    if (local === this.directory.depth) this.directory.halve()
  }
}
