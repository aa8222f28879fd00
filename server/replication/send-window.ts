/**
 * With quorum writes: how much of the stream may be on its way to one replica. TCP alone fills every queue of
 * a slow path, and then the heartbeats, which take the same path, arrive after the lease has run out. So the
 * window is what the path carries in its shortest round trip plus a delay that is allowed, as in TCP Vegas.
 * One batch at a time is timed, from when it is sent until the replica reports that it has arrived.
 */

/** A replica reports at the latest when this many bytes have arrived since it last did. */
export const REPORT_BYTES: number = 8 * 1024
const WINDOW_MIN = 4 * REPORT_BYTES
/** The window is at most this many times what the path has been seen to carry. */
const GROWTH_MAX = 4
/** What has been seen holds for this long, ms. */
const PROOF_MS = 1000

export class SendWindow {
  /** The offset that has arrived; -1 if the replica does not report that, and gets the stream unpaced. */
  received = -1
  private size = WINDOW_MIN
  private provenAt = 0
  private shortestMs = Number.POSITIVE_INFINITY
  /** The batch that is being timed: its end or -1, the bytes that were under way with it, and since when. */
  private timedEnd = -1
  private timedBytes = 0
  private timedAt = 0

  /** The offset up to which the stream may be sent now. Times are monotonic ms. */
  limit(now: number): number {
    if (this.received < 0) return Number.POSITIVE_INFINITY
    if (now - this.provenAt > PROOF_MS + this.shortestMs) this.size = WINDOW_MIN
    return this.received + this.size
  }

  sent(offset: number, now: number): void {
    if (this.received < 0 || this.timedEnd >= 0) return
    this.timedEnd = offset
    this.timedBytes = offset - this.received
    this.timedAt = now
  }

  /** `delayMs`: for how long the stream may hold up other traffic. */
  reported(received: number, now: number, delayMs: number): void {
    this.received = received
    if (received < 0) this.timedEnd = -1
    if (this.timedEnd < 0 || received < this.timedEnd) return
    const tookMs = now - this.timedAt
    this.timedEnd = -1
    this.shortestMs = Math.min(this.shortestMs, tookMs)
    const factor = (this.shortestMs + delayMs) / tookMs
    const fitting = Math.floor(this.timedBytes * Math.min(factor, GROWTH_MAX))
    if (factor >= 1 && this.timedBytes * factor < this.size) return
    this.size = Math.max(WINDOW_MIN, fitting, factor >= 1 ? this.size : 0)
    this.provenAt = now
  }
}
