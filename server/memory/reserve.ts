/**
 * The last part of the arena's addresses. A change cannot be undone halfway, so no allocation may fail: work
 * is refused before it begins, and the reserve serves what has begun. The harder work is to refuse, the
 * deeper it may go.
 */

/** The share of the reserve that each kind of work must leave. */
export const leaves = {
  /** A request that adds data, without evicting for itself. */
  unhindered: 3 / 4,
  /** Any request that adds data. */
  request: 1 / 2,
  /** The same inside a script or transaction, and a value under construction. */
  begun: 1 / 4,
  /** Other writes, which take little and mostly free more. */
  change: 1 / 8,
  /** What a primary or a file has accepted. */
  accepted: 1 / 16,
} as const

export const ARENA_FULL = 'OOM command not allowed when the server has no room for more data.'
export const DOES_NOT_FIT = 'The data is more than this server has room for'

/** Thrown before a command has changed or replied anything. The message is the error reply. */
export class NoRoom extends Error {}
