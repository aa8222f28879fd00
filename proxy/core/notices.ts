/**
 * Maintenance notifications: RESP3 pushes for a client that has asked with CLIENT MAINT_NOTIFICATIONS. The
 * proxy answers that request itself, so they work before any server and for any user.
 *
 * - FAILING_OVER makes the client relax its timeout, and FAILED_OVER restores it. A frozen primary cannot be
 *   told from a slow one in time, so they are sent for any reply that is late, whatever the cause.
 * - MOVING makes it connect again, before this proxy stops. It never names an address: the proxy cannot know
 *   by which the client has come, and node-redis would keep a wrong one for ever.
 */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import { keywordOf } from '../../shared/resp/args.ts'
import type { ClientState } from './client-state.ts'

/** A reply is late after this time. With the proxy's tick, the notice beats a timeout of half a second. */
const LATE_MS = 200
/**
 * The relaxed timeout, 10 s by default, also replaces a longer one. It begins anew with each byte, so the
 * notices are repeated. Clients count them, so each FAILING_OVER has its FAILED_OVER.
 */
const REPEAT_MS = 2000
/** The time that MOVING names. Clients connect again after half of it. */
const MOVING_MS = 2000
/** With a shorter `drain-timeout`, clients would be closed while they move. */
export const MOVING_NEEDS_MS = 3000
const ENDPOINT_TYPES = /^(NONE|(IN|EX)TERNAL-(IP|FQDN))$/
/**
 * These take a MOVING without an address whichever type they have asked for; node-redis would crash. They
 * replace a connection only while it is in their pool, and do not read it there: an unread push would hide
 * from redis-py that the connection has been closed.
 */
const POOLING_LIBRARIES = /^(redis-py|go-redis|jedis)\b/
/** It takes such a MOVING too, but would lose a WATCH without a word. */
const ADDRESSLESS_LIBRARY = /^Lettuce\b/
/** It takes one too, selects its database again, and aborts a transaction whose WATCH it has lost. */
const CAREFUL_LIBRARY = /^ioredis\b/

/**
 * The numbers of the notices. StackExchange.Redis drops one unless its number is above all that it has had
 * from that URL, on any connection and from any proxy; and a pool ignores a MOVING with a number that it has
 * just had. So they follow the clock.
 */
export class Numbering {
  private readonly clock: Clock
  private last = 0

  constructor(clock: Clock) {
    this.clock = clock
  }

  next(): number {
    this.last = Math.max(this.last + 1, Math.floor(this.clock.wallUs()))
    return this.last
  }
}

/** The connection of a client, as its notices see it. */
export interface Notified {
  readonly state: ClientState
  readonly awaitsReply: boolean
  /** For how long the next reply may be outstanding because its request blocks. */
  readonly blockMs: number
  /** The client has been sent whole replies, and none is waiting to leave. */
  readonly mayPush: boolean
  /** It has subscriptions, or tracks keys. */
  readonly listens: boolean
}

export function asksForNotices(words: readonly string[]): boolean {
  return words.length > 1 && keywordOf(words[1]!) === 'MAINT_NOTIFICATIONS'
}

/** Applies CLIENT MAINT_NOTIFICATIONS, and returns its reply. */
export function setNotices(state: ClientState, words: readonly string[]): string {
  const [, , verb, option = 'MOVING-ENDPOINT-TYPE', type = 'NONE'] = words.map(keywordOf)
  const isValid = words.length === 3 || (words.length === 5 && verb === 'ON')
  if (
    !isValid ||
    !/^(ON|OFF)$/.test(verb!) ||
    option !== 'MOVING-ENDPOINT-TYPE' ||
    !ENDPOINT_TYPES.test(type)
  )
    return '-ERR Expected OFF, or ON [moving-endpoint-type none|{internal|external}-{ip|fqdn}]\r\n'
  if (verb === 'ON' && !state.isResp3) return '-ERR Maintenance notifications need RESP3: send HELLO 3\r\n'
  state.notices = verb === 'ON' ? { needsAddress: type !== 'NONE', isAsItBegan: true } : null
  return '+OK\r\n'
}

export class Notices {
  private readonly guest: Notified
  private readonly client: Transport
  /** That of the last FAILING_OVER, which its FAILED_OVER repeats. */
  private sequence = 0
  /** The first tick at which it has waited since it was last sent anything; -1 for none. */
  private waitingAt = -1
  /** When FAILING_OVER was last sent; -1 once FAILED_OVER has followed. */
  private relaxedAt = -1
  /** It has been sent MOVING. */
  isTold = false
  /** The number for that; 0 unless the proxy stops. */
  private moveId = 0

  constructor(guest: Notified, client: Transport) {
    this.guest = guest
    this.client = client
  }

  /** Ten times a second. After `holdMs` the client's own timeout applies again. */
  tick(now: number, holdMs: number, numbering: Numbering): void {
    const { guest } = this
    const isWaiting = this.areWanted && guest.awaitsReply
    if (!isWaiting) this.waitingAt = -1
    else if (this.waitingAt < 0) this.waitingAt = now
    const lateMs = isWaiting ? now - this.waitingAt - guest.blockMs : 0
    if (lateMs < LATE_MS || lateMs > holdMs + REPEAT_MS) this.restore()
    else if ((this.relaxedAt < 0 || now - this.relaxedAt >= REPEAT_MS) && guest.mayPush) {
      const leftS = Math.ceil((holdMs + REPEAT_MS - lateMs) / 1000)
      const end = this.failedOver()
      this.sequence = numbering.next()
      this.send(`${end}>4\r\n+FAILING_OVER\r\n:${this.sequence}\r\n:${leftS}\r\n$2\r\n[]\r\n`)
      this.relaxedAt = now
    }
    this.offerMove()
  }

  /** Before the client is sent any other bytes, and before it is closed. */
  sending(): void {
    this.waitingAt = -1
    this.restore()
    // It has begun something that its library would drop without a word, so it must see an error now.
    if (this.isTold && !this.isReplaceable && !this.looksAfterItself) this.client.destroy()
  }

  /** The proxy stops. */
  move(moveId: number): void {
    this.moveId = moveId
    this.offerMove()
  }

  /** Sends MOVING if it is due. Also called when requests have arrived, so that it precedes their replies. */
  offerMove(): void {
    const { guest } = this
    if (this.moveId === 0 || this.isTold || !guest.mayPush || !this.isReplaceable) return
    if (this.isPooled && !guest.awaitsReply) return
    this.isTold = true
    this.send(`>4\r\n+MOVING\r\n:${this.moveId}\r\n:${MOVING_MS / 1000}\r\n_\r\n`)
  }

  private get areWanted(): boolean {
    const { state } = this.guest
    return state.notices !== null && state.isResp3
  }

  private get isPooled(): boolean {
    return POOLING_LIBRARIES.test(this.guest.state.library)
  }

  private get looksAfterItself(): boolean {
    return this.isPooled || CAREFUL_LIBRARY.test(this.guest.state.library)
  }

  /**
   * Whether the library can exchange the connection without harm. A subscriber must see it close, to know
   * that it may miss messages. node-redis only repeats its handshake, and may do so between WATCH and EXEC.
   */
  private get isReplaceable(): boolean {
    if (!this.areWanted || this.guest.listens) return false
    const { isAsItBegan, needsAddress } = this.guest.state.notices!
    const takesNoAddress = !needsAddress || ADDRESSLESS_LIBRARY.test(this.guest.state.library)
    return this.looksAfterItself || (isAsItBegan && takesNoAddress)
  }

  private restore(): void {
    if (this.relaxedAt >= 0) this.send(this.failedOver())
    this.relaxedAt = -1
  }

  private failedOver(): string {
    return this.relaxedAt < 0 ? '' : `>3\r\n+FAILED_OVER\r\n:${this.sequence}\r\n$2\r\n[]\r\n`
  }

  private send(pushes: string): void {
    this.client.send(latin1Bytes(pushes), 0, pushes.length)
  }
}
