/**
 * How a `Table` takes part in a snapshot: each record is visited once, either by the snapshot's walk or just
 * before it changes or moves. The claims in the buckets say which records are still to be visited
 * (`bucket-claim.ts`).
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { MAX_BITS, REFS } from '../../memory/buckets.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import type { TableMap } from '../snapshot/bucket-reader.ts'
import type { BucketVisitor } from '../snapshot/bucket-visitor.ts'
import { ALL_ENTRIES, claimOpen, unclaimed, VERSION_MASK } from './bucket-claim.ts'
import { TableLookup } from './table-lookup.ts'
import { eraseClaims } from './table-segments.ts'

export abstract class TableSnapshots extends TableLookup {
  /** Null unless a snapshot is running. */
  protected visitor: BucketVisitor | null = null
  protected version = 0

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

  protected visitAll(segment: number): void {
    const words = this.arena.words[segmentIndex(segment)]!
    const base = wordIndex(segment)
    for (let bucket = 0; bucket <= this.mask; bucket++)
      this.visitEntries(words, base + (bucket << 4), ALL_ENTRIES)
  }

  /** Claims those of `entries` that are open, and visits their records. */
  protected visitEntries(words: Int32Array, w: number, entries: number): void {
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
}
