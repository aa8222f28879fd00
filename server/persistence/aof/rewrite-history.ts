/**
 * INFO's fields about rewrites, and the delay after failures: the first two retries come at once, the third
 * after a minute, and then the delay doubles up to an hour, as in Redis. The delay stays short if the
 * rewrite is urgent: a shutdown waits for it, or the file confirms nothing without it. Then it doubles
 * from a second on.
 */
import type { Log } from '../../../shared/ports/log.ts'

const FREE_FAILURES = 3
const MINUTE_MS = 60_000
const MOST_MINUTES = 60
const URGENT_FIRST_MS = 1000
/** The longest delays. */
const URGENT_MS = { shutdown: 1000, 'no file': 10_000 }

export class RewriteHistory {
  begun: number
  consecutiveFailures: number
  /** Duration of the last rewrite in seconds, -1 when there was none. */
  lastSeconds: number
  lastOk: boolean
  /** Minutes to wait after the last failure; and until when, wall-clock ms, 0 for no limit. */
  private minutes: number
  private until: number
  endedAt = 0

  constructor() {
    this.begun = 0
    this.consecutiveFailures = 0
    this.lastSeconds = -1
    this.lastOk = true
    this.minutes = 0
    this.until = 0
  }

  began(): void {
    this.begun++
    this.until = 0
  }

  ended(startedAt: number, now: number, ok: boolean): void {
    this.lastSeconds = Math.max(0, Math.floor((now - startedAt) / 1000))
    this.lastOk = ok
    this.endedAt = now
    this.consecutiveFailures = ok ? 0 : this.consecutiveFailures + 1
    if (ok) {
      this.minutes = 0
      this.until = 0
    }
  }

  /** Whether an automatic rewrite may begin; safe to call at any time. */
  limit(now: number, logger: Log, urgency: keyof typeof URGENT_MS | null = null): boolean {
    if (this.consecutiveFailures < FREE_FAILURES) return true
    if (urgency !== null) {
      const doubledMs = URGENT_FIRST_MS * 2 ** (this.consecutiveFailures - FREE_FAILURES)
      return Math.abs(now - this.endedAt) >= Math.min(doubledMs, URGENT_MS[urgency])
    }
    // A time further away than that shows that the clock was set back.
    if (this.until > 0) return now >= this.until || this.until - now > MOST_MINUTES * MINUTE_MS
    this.minutes = Math.min(MOST_MINUTES, Math.max(1, this.minutes * 2))
    this.until = now + this.minutes * MINUTE_MS
    logger.warning(
      'Background AOF rewrite has repeatedly failed and triggered the limit, will retry in ' +
        `${this.minutes} minutes`,
    )
    return false
  }

  /** After a request for a rewrite: ends the delay. */
  mayRetry(): void {
    this.until = 0
    this.consecutiveFailures = 0
  }
}
