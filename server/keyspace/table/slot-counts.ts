/**
 * The number of keys in each slot, with a sum for each group of 128 slots: a change costs two additions, and
 * a search at most 256 steps.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'

const GROUP_SHIFT = 7
const GROUP_MASK = (1 << GROUP_SHIFT) - 1

export class SlotCounts {
  private readonly slots = new Int32Array(SLOT_COUNT)
  private readonly groups = new Int32Array(SLOT_COUNT >>> GROUP_SHIFT)

  copy(): SlotCounts {
    const copy = new SlotCounts()
    copy.slots.set(this.slots)
    copy.groups.set(this.groups)
    return copy
  }

  of(slot: number): number {
    return this.slots[slot]!
  }

  add(slot: number, change: number): void {
    this.slots[slot]! += change
    this.groups[slot >>> GROUP_SHIFT]! += change
  }

  /** The first slot from `from` on that has keys; `SLOT_COUNT` if there is none. */
  next(from: number): number {
    let slot = from
    while (slot < SLOT_COUNT && this.slots[slot] === 0) {
      slot = this.groups[slot >>> GROUP_SHIFT] === 0 ? (slot | GROUP_MASK) + 1 : slot + 1
    }
    return slot
  }

  /** The slot of the key with this rank, in the order of slots; there must be more keys than `rank`. */
  slotOfRank(rank: number): number {
    const { slots, groups } = this
    let rest = rank
    let group = 0
    while (rest >= groups[group]!) rest -= groups[group++]!
    let slot = group << GROUP_SHIFT
    while (rest >= slots[slot]!) rest -= slots[slot++]!
    return slot
  }
}
