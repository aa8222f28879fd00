/**
 * The hashes of a database whose fields may expire, as a binary min-heap ordered by when their next field
 * expires. Active expiry takes them from the top, so none is overlooked, however many others there are. A
 * hash stores its own slot in its value; -1 when it is not in the index, because none of its fields expires
 * any more.
 *
 * The time in the index is never later than the hash's own, unless the hash is `isInTransit`. It may be
 * earlier (0 for a hash that has just come into the database) and is corrected when the hash reaches the top,
 * so most changes of a hash cost nothing here.
 *
 * Sets whose members may expire are stored as such hashes, and are here too.
 */
import { TimeHeap } from '../../memory/time-heap.ts'
import { isTimedSet } from '../../values/type-numbers.ts'
import type { Records } from '../records.ts'

export class FieldExpiryIndex extends TimeHeap {
  /** How many of the entries are sets. */
  sets = 0
  private readonly records: Records

  constructor(records: Records) {
    super(records.arena)
    this.records = records
  }

  protected override insert(ref: number, time: number): void {
    if (isTimedSet(this.records.word0(ref))) this.sets++
    super.insert(ref, time)
  }

  override remove(ref: number): void {
    if (isTimedSet(this.records.word0(ref)) && this.slotOf(ref) !== -1) this.sets--
    super.remove(ref)
  }

  protected slotOf(ref: number): number {
    return this.records.fieldSlot(ref)
  }

  protected setSlot(ref: number, slot: number): void {
    this.records.setFieldSlot(ref, slot)
  }
}
