/**
 * How long a client has waited for a reply, and what follows from that. A client whose timeout ends closes
 * its connection, and many libraries then send the request again (docs/internals/resends.md).
 */
import { PATIENCE_MS } from '../../shared/resp/proxy-resends.ts'

/** Timeouts are whole seconds. So near to one, a reply and the client's close could cross; ms. */
const [BEFORE_TIMEOUT, AFTER_TIMEOUT] = [20, 80]
/** The shortest timeout that a library adds to that of a blocking request. */
const TIMEOUT_MS = 1000
/** On a busy machine, or behind a load balancer, the client's time may differ so much from ours. */
const JITTER_MS = 400
/** A timeout may have ended in a pause of the proxy that is so long. Then it first reads for a while. */
const PAUSE_MS = 900
const WAKING_MS = 20

/** Notices the proxy's own pauses. */
export class Wakefulness {
  /** When it was last asked. */
  awakeAt: number = Number.POSITIVE_INFINITY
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

/**
 * Requests whose replies leave near the end of a timeout. If the client then closes, the two may have
 * crossed.
 */
export class NearMiss {
  readonly digests: readonly [number, string][]
  readonly sentAt: number
  private readonly timeoutAt: number

  constructor(digests: NearMiss['digests'], sentAt: number, timeoutMs: number) {
    this.digests = digests
    this.sentAt = sentAt
    this.timeoutAt = sentAt + timeoutMs
  }

  static isNear(waitedMs: number, timeoutMs: number): boolean {
    return Math.abs(waitedMs - timeoutMs) <= JITTER_MS
  }

  /** A program that has got its reply in time, and ends, closes earlier. */
  isTimeout(closedAt: number): boolean {
    return closedAt >= this.timeoutAt - JITTER_MS / 2 && closedAt <= this.timeoutAt + 2 * JITTER_MS
  }
}

export class Patience {
  /** It is forgotten with the client's next request. */
  nearMiss: NearMiss | null = null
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
    this.nearMiss = null
    this.quietAt = Math.max(this.openedAt, clock.wakefulness.arrival(clock.now()))
  }

  /** The client gets bytes, or is read again. */
  served(): void {
    this.quietAt = this.clock.now()
  }

  /** After `delayMs`: whether the reply might not reach its client before a timeout. */
  isOverdue(blockMs: number): boolean {
    return this.clock.wakefulness.awakeAt - this.quietAt - blockMs >= TIMEOUT_MS - JITTER_MS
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
