/** How long a replica waits before it contacts its primary again, in ms. */

export const RETRY = {
  first: 50,
  max: 1000,
  /** After a payload that we cannot load: each attempt costs the primary a walk. */
  refused: 10_000,
  /** While the lineage guard refuses the primary, which described itself in INFO. */
  guarded: 1000,
  /** The same for a primary that did not: each attempt then begins a walk. */
  offered: 3000,
}

/**
 * What is logged for an attempt, as in Redis: for the first one, and depending on how the previous link
 * ended.
 */
export const ANNOUNCED = {
  first: 'Connecting to MASTER %',
  lost: 'Reconnecting to MASTER %',
  failed: 'Reconnecting to MASTER % after failure',
}

/** The delay after this many failed attempts in a row. */
export function retryWait(failures: number): number {
  return Math.min(RETRY.max, RETRY.first * 2 ** Math.min(failures, 10))
}

/** The delay before the full sync that follows a divergence: the first, and the longest. */
const RESYNC = { first: 1000, max: 60_000 }
/** After this long without another, a failure counts as the first again. */
const CALM_MS = 600_000

/** Spaces out the full syncs that follow a divergence or a refused payload: each costs a snapshot. */
export class ResyncPace {
  private waitMs = 0
  private lastAt = 0

  /** The delay before the next one. */
  next(now: number, atLeast = RESYNC.first): number {
    const calm = now - this.lastAt > CALM_MS
    this.waitMs = Math.max(atLeast, calm ? 0 : Math.min(RESYNC.max, this.waitMs * 2))
    this.lastAt = now
    return this.waitMs
  }
}
