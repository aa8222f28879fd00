/**
 * The walk over a set or a hash, one segment after the other in order of hash. Splits and merges of segments
 * do not disturb it: everything with a hash from `ahead` on is still ahead, wherever it is.
 */
import { BUCKET_ENTRIES, MAX_BITS } from '../../memory/buckets.ts'
import { EntryWalk } from './entry-walk.ts'
import { HASHES, type MemberTable } from './member-table.ts'

const SEGMENT_ENTRIES = BUCKET_ENTRIES << MAX_BITS

export class MemberWalk extends EntryWalk {
  /** A table object of its own, which other code may open elsewhere in between. */
  private readonly table: MemberTable
  private readonly root: number
  /** Entries with a hash from here on have not been collected. */
  private ahead = 0

  constructor(table: MemberTable, root: number, save: (ref: number) => void) {
    super(save)
    this.table = table
    this.root = root
  }

  fill(): boolean {
    const { table, ahead, done } = this
    if (ahead === HASHES) return false
    if (this.taken.length === 0) this.taken = new Int32Array(SEGMENT_ENTRIES)
    const { taken } = this
    table.open(this.root)
    const count = table.collect(ahead, taken)
    let kept = 0
    if (done.isEmpty) kept = count
    else for (let i = 0; i < count; i++) if (!done.has(taken[i]!)) taken[kept++] = taken[i]!
    this.next = 0
    this.end = kept
    this.ahead = table.segmentEnd(ahead)
    return true
  }

  protected isAhead(ref: number): boolean {
    return this.table.hashOf(ref) >>> 0 >= this.ahead
  }
}
