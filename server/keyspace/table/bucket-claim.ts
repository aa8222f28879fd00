/**
 * Decides which thread writes a record into the running snapshot: the one that claims its entry, once per
 * snapshot. docs/internals/snapshots.md proves that nothing else is needed. Word 3 of a bucket, its state,
 * holds:
 *
 *   bits 0-11    the overflow count
 *   bits 12-23   one bit for each entry that has been claimed
 *   bits 24-31   the version of the snapshot in which they were claimed
 */
export const OVERFLOW_MASK = 0xfff
export const ALL_ENTRIES = 0xfff
export const VERSION_MASK = 0xff
const ENTRIES_SHIFT = 12
const VERSION_SHIFT = 24

/** The entries that no thread has claimed in the snapshot with this version, one bit each. */
export function unclaimed(state: number, version: number): number {
  const open = ~(state >>> ENTRIES_SHIFT) & ALL_ENTRIES
  return state >>> VERSION_SHIFT === version ? open : ALL_ENTRIES
}

/** The state after `entries` have been claimed too. */
export function withClaim(state: number, version: number, entries: number): number {
  const claimed = (unclaimed(state, version) ^ ALL_ENTRIES) | entries
  return (state & OVERFLOW_MASK) | (claimed << ENTRIES_SHIFT) | (version << VERSION_SHIFT)
}

/** Claims `entries` of the bucket at word `w`; false when its state is no longer `seen`. */
export function claim(words: Int32Array, w: number, seen: number, version: number, entries: number): boolean {
  return Atomics.compareExchange(words, w + 3, seen, withClaim(seen, version, entries)) === seen
}

/** Claims those of `entries` that are open for the main thread, and returns them. */
export function claimOpen(words: Int32Array, w: number, version: number, entries: number): number {
  const seen = Atomics.load(words, w + 3)
  const open = unclaimed(seen, version) & entries
  // The claim fails only if the worker has just claimed all open entries.
  return open !== 0 && claim(words, w, seen, version, open) ? open : 0
}
