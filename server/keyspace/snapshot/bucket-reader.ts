/**
 * Visits the buckets of a snapshot in another thread, while the main thread goes on changing them. It first
 * copies the records of a bucket's open entries, then claims these (`bucket-claim.ts`). The main thread
 * claims an entry before it changes anything there, so a successful claim proves that the copies are
 * consistent; otherwise they are discarded, whatever was read. Neither thread ever waits for the other.
 *
 * Collections with a structure of their own are copied too, element by element (`CollectionCopies`). What
 * cannot be copied is left to the main thread, together with its bucket: long strings, streams, the largest
 * collections.
 */
import type { Arena } from '../../memory/arena.ts'
import { BUCKET_ENTRIES, BUCKET_WORDS, REFS } from '../../memory/buckets.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { writeRoot } from '../../values/value-owner.ts'
import { Records } from '../records.ts'
import { claim, unclaimed } from '../table/bucket-claim.ts'
import type { CollectionCopies } from './collection-copies.ts'
import { COPIED_MAX, hasStructure, isCopied, type RecordCopies } from './record-copies.ts'

/** A piece of work ends after this many bytes or buckets, which takes some 100 us. */
export const ENOUGH_BYTES: number = 16 * 1024
const ENOUGH_BUCKETS = 1024
/** Words in a cache line. Most records reach into a second one. */
const LINE_WORDS = 16
/** Space for a piece of work whose last bucket is as large as possible. */
export const COPIES_BYTES: number = ENOUGH_BYTES + (BUCKET_ENTRIES + 1) * COPIED_MAX

/** The buckets of a table as they were when a snapshot began. */
export interface TableMap {
  readonly db: number
  readonly version: number
  /** Number of buckets in each segment. */
  readonly buckets: number
  /** References as in the directory: 0 for none; a segment may appear several times in succession. */
  readonly segments: Int32Array
}

export class BucketReader {
  private readonly collections: CollectionCopies
  private readonly arena: Arena
  private readonly records: Records
  private readonly tables: readonly TableMap[]
  private table = 0
  private segment = 0
  private bucket = 0
  private warmed = 0

  /** `arena` shows the main thread's segments; `collections` takes the copies of large collections. */
  constructor(arena: Arena, tables: readonly TableMap[], collections: CollectionCopies) {
    this.collections = collections
    this.arena = arena
    this.records = new Records(arena)
    this.tables = tables
  }

  /**
   * Visits buckets until `copies`, which must be empty and have `COPIES_BYTES`, is full enough; false when no
   * bucket is left. Discards the previous collection copies.
   */
  read(copies: RecordCopies): boolean {
    const { collections } = this
    collections.clear()
    for (let n = 0; n < ENOUGH_BUCKETS && copies.used + collections.used < ENOUGH_BYTES; n++) {
      const table = this.tables[this.table]
      if (table === undefined) return false
      if (this.segment === table.segments.length) {
        this.table++
        this.segment = 0
        continue
      }
      const segment = table.segments[this.segment]!
      if (segment === 0 || segment === table.segments[this.segment - 1]) {
        this.segment++
        continue
      }
      const words = this.arena.words[segmentIndex(segment)]!
      this.visit(words, wordIndex(segment) + this.bucket * BUCKET_WORDS, table, copies)
      if (++this.bucket < table.buckets) continue
      this.bucket = 0
      this.segment++
    }
    return true
  }

  private visit(words: Int32Array, w: number, { db, version }: TableMap, copies: RecordCopies): void {
    const seen = Atomics.load(words, w + 3)
    const open = unclaimed(seen, version)
    if (open === 0) return
    const { used, count } = copies
    if (this.copy(words, w, open, db, copies) && claim(words, w, seen, version, open)) return
    copies.used = used
    copies.count = count
  }

  /** Copies the records in `entries` of a bucket; false when one of them cannot be copied or is changing. */
  private copy(words: Int32Array, w: number, entries: number, db: number, copies: RecordCopies): boolean {
    const { arena, records } = this
    // Independent loads, whose cache misses overlap.
    for (let entry = REFS; entry < BUCKET_WORDS; entry++) {
      const ref = words[w + entry]!
      const segment = arena.words[segmentIndex(ref)]
      const at = wordIndex(ref)
      if (segment !== undefined) this.warmed ^= (segment[at] ?? 0) ^ (segment[at + LINE_WORDS] ?? 0)
    }
    for (let entry = REFS; entry < BUCKET_WORDS; entry++) {
      const ref = words[w + entry]!
      if (ref === 0 || (entries & (1 << (entry - REFS))) === 0) continue
      if (arena.words[segmentIndex(ref)] === undefined) return false
      records.load(ref)
      if (!isWhole(records)) return false
      if (isCopied(records)) copies.add(db, records)
      else if (!hasStructure(records)) return false
      else {
        const place = this.collections.add(records)
        if (place < 0) return false
        writeRoot(copies.bytes, copies.add(db, records), place)
      }
    }
    return true
  }
}

/** Whether the loaded fields are plausible: a record that is just changing may contain anything. */
function isWhole({ bytes, keyAt, keyLength, valueBytes, valueAt, valueLength }: Records): boolean {
  if (keyLength < 0 || valueLength < 0 || valueBytes === undefined) return false
  return keyAt + keyLength <= bytes.length && valueAt + valueLength <= valueBytes.length
}
