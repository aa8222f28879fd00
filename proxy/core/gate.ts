/**
 * One connection of a proxy that stops. The gate stands before the connection's requests, keeps back those
 * that must not begin any more, and closes between two of them. `drain.ts` says when.
 *
 * What a gate keeps back when it closes has not run, so a library may send it again.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import { withView } from '../../shared/bytes/view.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import type { Guest } from './backend.ts'
import { WINDOW } from './flow.ts'
import type { GuestGate } from './hub.ts'

/** Workers send a pop by itself, so only the first request of a read is looked at. */
const POP = /^\*\d+\r\n\$\d+\r\n(B?([LRS]POP|[LZ]MPOP|ZPOPM(IN|AX)|RPOPLPUSH|[LZ]MOVEM?)|XREADGROUP)\r\n/i
const BLOCKS = /^\*\d+\r\n\$\d+\r\nB|\r\nXREADGROUP\r\n.*\r\nBLOCK\r\n/is
const HEAD_BYTES = 512
/**
 * The best moment to close is with a reply, because a pool then sees the end before it sends again. A
 * connection that has had no request for this long is closed without one.
 */
const IDLE_MS = 50
/**
 * For so long after our side is closed, what the client still sends is read and dropped. The system would
 * answer it with a reset, which may destroy replies that the client or a load balancer has not read yet.
 */
const LINGER_MS = 100
/** A connection that is not at rest, and has sent nothing for this long, will not be at rest soon. */
const STUCK_MS = 200

export class Gate implements GuestGate {
  /** Pops that do not block are kept back too. */
  stopsAllPops = false
  /** It closes as soon as it is at rest. */
  isDue = false
  /** When it was last seen with a request or a reply. */
  activeAt: number
  readonly openedAt: number
  private readonly guest: Guest
  private readonly client: Transport
  private readonly now: () => number
  private held: Uint8Array[] = []
  private heldBytes = 0
  private sentAt: number
  private wasBlocked: boolean
  private isPassing = false
  /** The guest takes no more requests. */
  private isDrained = false
  private closedAt = Number.POSITIVE_INFINITY

  constructor(guest: Guest, client: Transport, now: () => number) {
    this.guest = guest
    this.client = client
    this.now = now
    this.openedAt = this.activeAt = this.sentAt = now()
    this.wasBlocked = this.isBlocked
  }

  get isClosed(): boolean {
    return this.closedAt !== Number.POSITIVE_INFINITY
  }

  /** A server may still hand it a job. */
  get isBlocked(): boolean {
    return !this.guest.isClosed && this.guest.blockMs > 0
  }

  /** Its client only waits for a job or a message, and reacts at once when it closes. */
  get onlyWaits(): boolean {
    const { guest } = this
    return guest.listens || guest.isClosed || (this.held.length > 0 && guest.isAtRest)
  }

  get isStuck(): boolean {
    const { isAtRest, isClosed, isOpaque } = this.guest
    return !isAtRest && !isClosed && !isOpaque && this.now() - this.sentAt > STUCK_MS
  }

  /** Bytes have arrived. Returns false if the guest shall have them now. */
  takes(chunk: Uint8Array, n: number): boolean {
    if (this.isPassing) return false
    if (this.isDrained) return true
    const { guest, held } = this
    const isPop = held.length === 0 && guest.isAtRest && this.stops(latin1(chunk, 0, Math.min(n, HEAD_BYTES)))
    if (!isPop) this.activeAt = this.sentAt = this.now()
    // Without a pause in its requests, a pipeline would never come to rest.
    if (isPop || (this.isDue && guest.awaitsReply && !guest.isOpaque)) {
      held.push(Buffer.copyBytesFrom(chunk, 0, n))
      this.heldBytes += n
      if (this.heldBytes > WINDOW) this.drain()
      return true
    }
    // What follows a pop may be the record of an earlier job, and cannot overtake it.
    this.release()
    return false
  }

  private stops(head: string): boolean {
    return POP.test(head) && (this.stopsAllPops || this.isDue || BLOCKS.test(head))
  }

  private release(): void {
    this.isPassing = true
    for (const bytes of this.held.splice(0)) this.guest.data(withView(bytes), bytes.length)
    this.heldBytes = 0
    this.isPassing = false
  }

  /** Before the guest sends its replies. Returns true if they have left together with the end. */
  closes(): boolean {
    if (this.isClosed || !(this.isDue || this.isDrained) || !this.guest.isAtRest) return false
    this.close()
    return true
  }

  /** Takes a blocking request back from its server. The client learns that only when it is due. */
  endWait(): void {
    if (this.isBlocked) this.drain()
  }

  /** The guest has closed, and has sent its last replies. */
  drained(): void {
    if (!this.isClosed && (this.guest.isOpaque || !this.guest.awaitsReply)) this.close()
  }

  /** Notes what has happened since the last time. */
  look(): void {
    const { guest, isBlocked } = this
    const isServed = guest.awaitsReply && !isBlocked && !guest.isOpaque && !guest.isClosed
    const hasBeenServed = this.wasBlocked && !guest.awaitsReply
    if (isServed || hasBeenServed || (guest.notices.isTold && !guest.isClosed)) this.activeAt = this.now()
    this.wasBlocked = isBlocked || (this.wasBlocked && guest.awaitsReply)
  }

  act(): void {
    const { client, guest, held } = this
    if (this.isClosed) {
      if (this.now() - this.closedAt >= LINGER_MS && client.pending() === 0) client.destroy()
    } else if (guest.isClosed) {
      if (this.isDue) this.close()
    } else if (!this.isDue) return
    else if (guest.isOpaque || this.isBlocked) this.drain()
    else if (guest.isAtRest && (held.length > 0 || this.now() - this.activeAt >= IDLE_MS)) this.close()
    else if (!guest.awaitsReply) this.release()
  }

  private drain(): void {
    if (this.isDrained) return
    this.isDrained = true
    this.guest.drain()
  }

  private close(): void {
    this.closedAt = this.now()
    this.isDrained = true
    this.client.cork?.()
    this.guest.drain()
    this.client.end(true)
  }
}
