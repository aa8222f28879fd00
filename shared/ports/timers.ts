/** The event loop: code that must not access Node's timers asks here to be called later. */
export interface Timers {
  /** Calls `run` once in `ms`, at least 1. Such a timer does not keep the process alive. */
  after(ms: number, run: () => void): Timer
  /** Calls `run` every `ms`. The first call may come early, and so may the one after a late one. */
  every(ms: number, run: () => void): Timer
  /** Calls `run` when the events that have already arrived are handled. */
  soon(run: () => void): void
  /** Whether `soon` would now cost neither a system call nor a delay beyond those events. */
  readonly isSoonFree?: boolean
  /**
   * Calls `look` before each wait for events, until it returns 0; the wait ends after the ms that it returns.
   * Unlike a timer, this wakes no process whose deadline has moved. Returns false if it cannot be done now.
   */
  beforeWaits?(look: () => number): boolean
  /** Total time that the loop has waited for events, ms. */
  idleMs(): number
  /** Cancels all timers and ignores further ones. */
  close(): void
}

export interface Timer {
  cancel(): void
}
