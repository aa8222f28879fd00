/** Limits for commands that are about as fast as the average request; see `ServerContext.brief`. */

/** Creating or reading a string of fewer bytes is brief. */
export const BRIEF_BYTES = 4096
/** Removing fewer elements is brief. */
export const BRIEF_COUNT = 16
/** Visiting fewer counters of a sketch is brief. */
export const BRIEF_CELLS = 256
