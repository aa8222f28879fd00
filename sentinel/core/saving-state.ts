/* The state of the core's writes to disk; saving.ts explains the consequences. */

/** Whether a restart would find the state on disk; saving.ts has the rule. Times are `now` values. */
export interface Saving {
  /** Token of the newest Persist action. */
  asked: number
  /**
   * The newest token that was written, or given up because the disk refused. If both are equal, no action is
   * held.
   */
  settled: number
  /** Since when the oldest pending Persist has been waiting. */
  askedAt: number
  /** How long the last write took that succeeded. */
  tookMs: number
  /** The disk has not responded for too long: further Persists are given up at once. */
  hangs: boolean
  /** Number of consecutive failed writes. */
  failures: number
  /** When to retry after a failure; 0: the last write did not fail. */
  retryAt: number
  /** The newest token that belongs to a retry, not to a change. */
  retried: number
  /** When a failure was last logged. */
  warnedAt: number
  /** Whether the disk has accepted or refused a write of this process. */
  known: boolean
  /** When this process started. */
  startedAt: number
  /** No votes, for others or for itself, until the first tick after this time; 0: it votes. */
  abstainUntil: number
  /** An earlier process may have voted in epochs up to this one. */
  abstainedEpoch: number
}

export function createSaving(now: number): Saving {
  return {
    asked: 0,
    settled: 0,
    askedAt: now,
    tookMs: 0,
    hangs: false,
    failures: 0,
    retryAt: 0,
    retried: 0,
    warnedAt: 0,
    known: false,
    startedAt: now,
    abstainUntil: 0,
    abstainedEpoch: 0,
  }
}
