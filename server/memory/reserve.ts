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
export const ROOM_ADVICE =
  'The data is not damaged. A server has room for 32 GiB, for up to 200 GiB if it starts with such a ' +
  'maxmemory, and for less under ulimit -v or ulimit -d: raise the limit and start it again, or divide ' +
  'the data among shards.'
export const TOOL_ADVICE =
  'A tool has room for 32 GiB, or for up to 200 GiB with a variable such as HOLDFAST_MAXMEMORY=128gb.'
/** How V8 and Node say that an allocation has failed or is beyond their limits. */
const FAILED_ALLOCATION =
  /allocation failed|^Failed to allocate|maximum size exceeded|^Invalid (typed )?array (buffer )?length/i

/**
 * Thrown before a command has replied or changed anything; for what a primary or a file has accepted, also
 * between two changes. The message is the error reply.
 */
export class NoRoom extends Error {}

/** Whether the arena has refused, or a buffer could not be allocated. */
export function isLackOfRoom(error: unknown): boolean {
  return error instanceof NoRoom || (error instanceof RangeError && FAILED_ALLOCATION.test(error.message))
}
