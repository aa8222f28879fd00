/**
 * Decides which thread writes a record into the running snapshot: the one that claims its slot, once per
 * snapshot. docs/internals/snapshots.md proves that nothing else is needed. Word 3 of a bucket, its state,
 * holds:
 *
 *   bits 0-11    the overflow count
 *   bits 12-23   one bit for each slot that has been claimed
 *   bits 24-31   the version of the snapshot in which they were claimed
 */
export const OVERFLOW_MASK = 0xfff
export const ALL_SLOTS = 0xfff
export const VERSION_MASK = 0xff
const SLOTS_SHIFT = 12
const VERSION_SHIFT = 24

/** The slots that no thread has claimed in the snapshot with this version, one bit each. */
export function openSlots(state: number, version: number): number {
  const open = ~(state >>> SLOTS_SHIFT) & ALL_SLOTS
  return state >>> VERSION_SHIFT === version ? open : ALL_SLOTS
}

/** The state after `slots` have been claimed too. */
export function withClaim(state: number, version: number, slots: number): number {
  const claimed = (openSlots(state, version) ^ ALL_SLOTS) | slots
  return (state & OVERFLOW_MASK) | (claimed << SLOTS_SHIFT) | (version << VERSION_SHIFT)
}

/** Claims `slots` of the bucket at word `w`; false when its state is no longer `seen`. */
export function claim(words: Int32Array, w: number, seen: number, version: number, slots: number): boolean {
  return Atomics.compareExchange(words, w + 3, seen, withClaim(seen, version, slots)) === seen
}

/** Claims those of `slots` that are open for the main thread, and returns them. */
export function claimOpen(words: Int32Array, w: number, version: number, slots: number): number {
  const seen = Atomics.load(words, w + 3)
  const open = openSlots(seen, version) & slots
  // The claim fails only if the worker has just claimed all open slots.
  return open !== 0 && claim(words, w, seen, version, open) ? open : 0
}
