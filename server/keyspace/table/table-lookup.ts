/**
 * The layout of a `Table`, and everything that only reads it: lookups, SCAN and samples.
 *
 * A segment has up to 256 buckets (`memory/buckets.ts`). Word 3 of a bucket has an overflow count (12 bits),
 * the number of keys from this bucket or earlier ones that are stored further on; and the claims of a
 * snapshot (`bucket-claim.ts`).
 *
 * The low eight bits of the hash choose a key's home bucket. A full bucket overflows into the next one of its
 * segment, and a search continues only if the overflow count requires it.
 */
import { hashBytes } from '../../../shared/bytes/hash.ts'
import type { Arena } from '../../memory/arena.ts'
import {
  BUCKET_ENTRIES,
  homeBucket,
  lowestEntry,
  MAX_BITS,
  matchTags,
  REFS,
  tagsOf,
} from '../../memory/buckets.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { OVERFLOW_MASK } from './bucket-claim.ts'
import { Directory } from './directory.ts'
import { hashOfKey, sameKey } from './record-key.ts'
import { countFill, eachRecord, emitHome, sampleRecord } from './table-segments.ts'

export const MIN_BITS = 1
const TWO32 = 4294967296
const NO_WORDS = new Int32Array(0)

export abstract class TableLookup {
  readonly arena: Arena
  count: number
  /** After `find`: the bucket (`foundWords`, index of its first word) and entry of the record. */
  foundWords: Int32Array
  foundBucket: number
  foundEntry: number
  /** log2 of the number of buckets in a segment; below MAX_BITS only while there is one segment. */
  protected bits: number
  protected mask: number
  protected directory: Directory
  protected bytes: number

  constructor(arena: Arena) {
    this.arena = arena
    this.count = 0
    this.foundWords = NO_WORDS
    this.foundBucket = 0
    this.foundEntry = 0
    this.bits = MIN_BITS
    this.mask = (1 << MIN_BITS) - 1
    this.directory = new Directory()
    this.bytes = 0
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

  /** No record counts as found any more. */
  forget(): void {
    this.foundWords = NO_WORDS
  }

  /** Whether clients, expiry and eviction must pass a record over; see `SlotTable.setHidden`. */
  isHidden(_ref: number): boolean {
    return false
  }

  /** Number of records that are not hidden. */
  get shown(): number {
    return this.count
  }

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
}
