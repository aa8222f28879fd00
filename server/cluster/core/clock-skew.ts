/**
 * Whether a replica's wall clock differs from its primary's. Expiry times are points in time, so such a
 * replica would delete keys early or late, and lets the others go first in an election.
 */

/** As for the condition `clock-skew`. */
const TOLERATED_MS = 2000
/** Packets that were held up look old too, but they arrive together. */
const LASTING_MS = 1000

export class ClockSkew {
  exists = false
  /** When the first of the latest packets that differed has arrived. */
  private since: number | null = null

  /** A packet of the primary has arrived. `theirsMs` is undefined if it does not have its time. */
  hear(theirsMs: number | undefined, oursMs: number, now: number): void {
    const differs = theirsMs !== undefined && Math.abs(oursMs - theirsMs) > TOLERATED_MS
    this.since = differs ? (this.since ?? now) : null
    this.exists = this.since !== null && now - this.since >= LASTING_MS
  }
}
