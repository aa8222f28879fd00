/**
 * How long a client has waited for a reply, and what follows from that. A client whose timeout ends closes
 * its connection, and many libraries then send the request again (docs/internals/resends.md).
 */
import { PATIENCE_MS } from '../../shared/resp/proxy-resends.ts'

/** Timeouts are whole seconds. So near to one, a reply and the client's close could cross; ms. */
const [BEFORE_TIMEOUT, AFTER_TIMEOUT] = [20, 80]
/** The shortest timeout that a library adds to that of a blocking request. */
const TIMEOUT_MS = 1000
/** A timeout may have ended in a pause of the proxy that is so long. Then it first reads for a while. */
const PAUSE_MS = 900
const WAKING_MS = 20

/** Notices the proxy's own pauses. */
export class Wakefulness {
  private awakeAt = Number.POSITIVE_INFINITY
  private pausedAt = 0
  private wakingUntil = 0

  /** For how long the proxy only reads, because it has just woken. It is also asked at each tick. */
  wakingMs(now: number): number {
    if (now - this.awakeAt >= PAUSE_MS) {
      this.pausedAt = this.awakeAt
      this.wakingUntil = now + WAKING_MS
    }
    this.awakeAt = now
    return Math.max(0, this.wakingUntil - now)
  }

  /** The earliest time at which bytes that are read now may have arrived. */
  arrival(now: number): number {
    return this.wakingMs(now) > 0 ? this.pausedAt : now
  }
}

interface Clock {
  readonly wakefulness: Wakefulness
  now(): number
}

export class Patience {
  private readonly clock: Clock
  private readonly openedAt: number
  /** When the client last sent or got bytes. */
  private quietAt: number

  constructor(clock: Clock) {
    this.clock = clock
    this.openedAt = this.quietAt = clock.now()
  }

  get waitedMs(): number {
    return this.clock.now() - this.quietAt
  }

  /** For a client that leaves without a reply: whether it has given up, rather than wanted none. */
  get isExhausted(): boolean {
    return this.waitedMs >= PATIENCE_MS
  }

  heard(): void {
    const { clock } = this
    this.quietAt = Math.max(this.openedAt, clock.wakefulness.arrival(clock.now()))
  }

  /** The client gets bytes, or is read again. */
  served(): void {
    this.quietAt = this.clock.now()
  }

  /** Whether a timeout may have ended, or is about to. @param blockMs see `delayMs` */
  isOverdue(blockMs: number): boolean {
    return this.waitedMs - blockMs + BEFORE_TIMEOUT >= TIMEOUT_MS
  }

  /**
   * For how long a reply is held back, until the client has either left or is still waiting.
   * @param blockMs see `Notified`; libraries add their timeout to it
   */
  delayMs(blockMs: number): number {
    const now = this.clock.now()
    const sinceMs = now - this.quietAt - blockMs + BEFORE_TIMEOUT
    const restMs = sinceMs < TIMEOUT_MS ? 0 : BEFORE_TIMEOUT + AFTER_TIMEOUT - (sinceMs % 1000)
    return Math.max(restMs, this.clock.wakefulness.wakingMs(now))
  }
}
