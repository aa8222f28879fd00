/**
 * The table finds records by their key. It uses extendible hashing: a directory, indexed by the hash's high
 * bits, of segments that are split one at a time, so growing never stalls (Redis rehashes gradually between
 * two tables instead). A segment has up to 256 buckets (`memory/buckets.ts`). Word 3 of a bucket has an
 * overflow count (12 bits), the number of keys from this bucket or earlier ones that are stored further on;
 * and the claims of a snapshot (`bucket-claim.ts`).
 *
 * The low eight bits of the hash choose a key's home bucket. A full bucket overflows into the next one of its
 * segment, and a search continues only if the overflow count requires it.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { hashBytes } from '../../../shared/bytes/hash.ts'
import type { Arena } from '../../memory/arena.ts'
import {
  BUCKET_BYTES,
  BUCKET_ENTRIES,
  BUCKET_WORDS,
  emptyEntry,
  homeBucket,
  lowestEntry,
  MAX_BITS,
  matchTags,
  occupy,
  REFS,
  tagsOf,
  vacate,
} from '../../memory/buckets.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { TableMap } from '../snapshot/bucket-reader.ts'
import type { BucketVisitor } from '../snapshot/bucket-visitor.ts'
import { ALL_ENTRIES, claimOpen, OVERFLOW_MASK, unclaimed, VERSION_MASK, withClaim } from './bucket-claim.ts'
import { Directory } from './directory.ts'
import { hashOfKey, sameKey, touchRecords } from './record-key.ts'
import { countFill, eachRecord, emitHome, eraseClaims, sampleRecord } from './table-segments.ts'

export const MIN_BITS = 1
const TWO32 = 4294967296
/** The fill of segments that `reserve` plans for: few segments then have to split. */
const RESERVED_FILL = 0.83
/** The most segments (16 KiB each) that `reserve` creates, as a power of two, whatever is announced. */
const RESERVED_DEPTH_MAX = 13
const NO_WORDS = new Int32Array(0)

export class Table {
  readonly arena: Arena
  count: number
  /** After `find`: the bucket (`foundWords`, index of its first word) and entry of the record. */
  foundWords: Int32Array
  foundBucket: number
  foundEntry: number
  protected visitor: BucketVisitor | null
  protected version: number
  /** log2 of the number of buckets in a segment; below MAX_BITS only while there is one segment. */
  protected bits: number
  protected mask: number
  protected directory: Directory
  protected bytes: number
  private warmed: number

  constructor(arena: Arena) {
    this.arena = arena
    this.count = 0
    this.foundWords = NO_WORDS
    this.foundBucket = 0
    this.foundEntry = 0
    this.visitor = null
    this.version = 0
    this.bits = MIN_BITS
    this.mask = (1 << MIN_BITS) - 1
    this.directory = new Directory()
    this.bytes = 0
    this.warmed = 0
  }

  /** Size of the buckets in bytes, without the directory. */
  overhead(): number {
    return this.bytes
  }

  /** The bucket in which the search for a key begins, as a reference; 0 when there is none. */
  homeOf(hash: number, _buf: Uint8Array, _off: number, _len: number): number {
    const segment = this.directory.segments[this.directory.index(hash)]!
    return segment === 0 ? 0 : homeBucket(segment, this.bits, hash)
  }

  /** The record whose key is `buf[off, off + len)`, or 0. */
  find(hash: number, buf: Uint8Array, off: number, len: number): number {
    const segment = this.directory.segments[this.directory.index(hash)]!
    if (segment === 0) return 0
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    const tags = tagsOf(hash)
    const mask = this.mask
    let bucket = (hash & 0xff) >>> (MAX_BITS - this.bits)
    for (let probes = 0; probes <= mask; probes++) {
      const w = base + (bucket << 4)
      for (let i = 0; i < 3; i++) {
        let match = matchTags(words[w + i]!, tags)
        while (match !== 0) {
          const entry = (i << 2) + lowestEntry(match)
          const ref = words[w + REFS + entry]!
          if (sameKey(this.arena, ref, buf, off, len)) {
            this.foundWords = words
            this.foundBucket = w
            this.foundEntry = entry
            return ref
          }
          match &= match - 1
        }
      }
      if ((words[w + 3]! & OVERFLOW_MASK) === 0) return 0
      bucket = (bucket + 1) & mask
    }
    return 0
  }

  /** Like `find`, but the found record stays what it was. */
  peek(key: Uint8Array, off = 0, len: number = key.length): number {
    const { foundWords, foundBucket, foundEntry } = this
    const ref = this.find(hashBytes(key, off, len), key, off, len)
    this.foundWords = foundWords
    this.foundBucket = foundBucket
    this.foundEntry = foundEntry
    return ref
  }

  /** Whether a record is the one that was found or inserted last, and is still there. */
  isFound(ref: number): boolean {
    return this.foundWords[this.foundBucket + REFS + this.foundEntry] === ref
  }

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

  /** Whether clients, expiry and eviction must pass a record over; see `SlotTable.setHidden`. */
  isHidden(_ref: number): boolean {
    return false
  }

  /** Number of records that are not hidden. */
  get shown(): number {
    return this.count
  }

  /** The record that was found or inserted last has begun (1) or ceased (-1) to expire. */
  countExpiring(_change: 1 | -1): void {}

  /** The hash of a record's key. */
  hashOf(ref: number): number {
    return hashOfKey(this.arena, ref)
  }

  // Walks
  // ---------------------------------------------------------------------------------------------------------

  /**
   * One step of SCAN: calls `emit` for every record whose home is the bucket at `cursor`; returns the next
   * cursor, 0 at the end. A cursor is low byte * 2^32 + hash prefix: it visits the same bucket of every
   * segment, then the next bucket. Splits and merges change neither the order nor the position of what is
   * still to be visited. (They would, if one segment were walked after the other.) So every key that exists
   * from the first call to the last is returned, as Redis promises.
   */
  scan(cursor: number, emit: (ref: number) => void): number {
    const low = Math.floor(cursor / TWO32) & 0xff
    const i = this.directory.depth === 0 ? 0 : (cursor % TWO32) >>> (32 - this.directory.depth)
    const bucket = low >>> (MAX_BITS - this.bits)
    const segment = this.directory.segments[i]!
    if (segment !== 0) emitHome(this.arena, segment, this.bits, bucket, emit)
    const next = this.directory.rangeEnd(i)
    if (next < this.directory.length) return low * TWO32 + ((next << (32 - this.directory.depth)) >>> 0)
    const nextLow = (bucket + 1) << (MAX_BITS - this.bits)
    return nextLow < 256 ? nextLow * TWO32 : 0
  }

  /** How many buckets hold how many records: the index is the number of records. */
  fill(): Int32Array {
    const counts = new Int32Array(BUCKET_ENTRIES + 1)
    for (const segment of this.directory.distinct()) countFill(this.arena, segment, this.bits, counts)
    return counts
  }

  /** Calls `visit` for every record; the table must not change meanwhile. */
  each(visit: (ref: number) => void): void {
    for (const segment of this.directory.distinct()) eachRecord(this.arena, segment, this.bits, visit)
  }

  /** A random record, nearly uniform for random `a` and `b` in [0, 2^32); 0 only when the table is empty. */
  sample(a: number, b: number): number {
    return this.count === 0 ? 0 : sampleRecord(this.arena, this.directory, this.bits, a, b)
  }

  // Snapshots
  // -------------------------------------------------------------------------------------------------------

  /** From now on `visitor` sees each record once, unchanged: in `visitNext`, or just before it changes. */
  beginSnapshot(visitor: BucketVisitor): void {
    assert(this.visitor === null, 'one snapshot of a table at a time')
    this.visitor = visitor
    this.version = (this.version + 1) & VERSION_MASK
  }

  /** No other thread may be reading any more. */
  endSnapshot(): void {
    this.visitor = null
    eraseClaims(this.arena, this.directory.segments, this.version & this.mask)
  }

  /** What another thread needs to visit the buckets of the snapshot that has begun: see `BucketReader`. */
  maps(db: number): TableMap[] {
    return [{ db, version: this.version, buckets: 1 << this.bits, segments: this.directory.segments.slice() }]
  }

  /** Must be called before the record that `find` found changes in any way. */
  beforeChange(): void {
    if (this.visitor === null) return
    this.visitEntries(this.foundWords, this.foundBucket, 1 << this.foundEntry)
    this.visitor.changing(this.foundWords[this.foundBucket + REFS + this.foundEntry]!)
  }

  /**
   * Visits the segment's next open bucket from `cursor` on; returns the next cursor, 0 at the end. A cursor
   * is a position in the hash space and a low byte of hash. It stays valid while the table grows and shrinks,
   * because records are visited before they move. Visits at most twelve records: one slice of a snapshot.
   */
  visitNext(cursor: number): number {
    const at = Math.floor(cursor / 256)
    const i = this.directory.depth === 0 ? 0 : at >>> (32 - this.directory.depth)
    let bucket = (cursor % 256) >>> (MAX_BITS - this.bits)
    const segment = this.directory.segments[i]!
    if (segment !== 0) {
      const base = wordIndex(segment)
      const words = this.arena.words[segmentIndex(segment)]!
      while (bucket < this.mask && unclaimed(words[base + (bucket << 4) + 3]!, this.version) === 0) bucket++
      this.visitEntries(words, base + (bucket << 4), ALL_ENTRIES)
    }
    const nextLow = (bucket + 1) << (MAX_BITS - this.bits)
    if (nextLow < 256) return at * 256 + nextLow
    const next = this.directory.rangeEnd(i)
    return this.directory.position(next) * 256
  }

  private visitAll(segment: number): void {
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    for (let bucket = 0; bucket <= this.mask; bucket++)
      this.visitEntries(words, base + (bucket << 4), ALL_ENTRIES)
  }

  /** Claims those of `entries` that are open, and visits their records. */
  private visitEntries(words: Int32Array, w: number, entries: number): void {
    for (let rest = claimOpen(words, w, this.version, entries); rest !== 0; rest &= rest - 1) {
      const ref = words[w + REFS + 31 - Math.clz32(rest & -rest)]!
      if (ref !== 0) this.visitor!.visit(ref)
    }
  }

  /** Whether the running snapshot has yet to read the record that `find` found. */
  isUnsaved(): boolean {
    const { foundWords, foundBucket, foundEntry, visitor } = this
    if (visitor === null) return false
    const open = unclaimed(Atomics.load(foundWords, foundBucket + 3), this.version)
    return ((open >>> foundEntry) & 1) === 1 || visitor.awaits(foundWords[foundBucket + REFS + foundEntry]!)
  }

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

  /** No record counts as found any more. */
  forget(): void {
    this.foundWords = NO_WORDS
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
    this.foundWords = NO_WORDS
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
