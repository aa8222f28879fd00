/**
 * The side of a `Session` that faces its client: it holds the state, takes requests, flushes bytes in both
 * directions, and ends the connection. `session.ts` adds the move from one server to the next.
 */
import { assert } from '../../shared/bytes/assert.ts'
import type { ConnectionEvents } from '../../shared/ports/network.ts'
import type { Args } from '../../shared/resp/args.ts'
import { SECRET_CHARS } from '../../shared/resp/proxy-protocol.ts'
import { ClientState } from './client-state.ts'
import { Flow, type Peer, WINDOW } from './flow.ts'
import { type ClientOrigin, endClient, type GuestGate, type Hub, type Relay } from './hub.ts'
import { type Notable, timeoutMsOf } from './notable.ts'
import { Notices } from './notices.ts'
import { Outcomes } from './outcomes.ts'
import { Patience } from './patience.ts'
import { Replies } from './replies.ts'
import { Requests } from './requests.ts'
import { Restoration } from './restoration.ts'
import type { CloseReason } from './stats.ts'
import { Suspects } from './suspects.ts'
import type { Upstream } from './upstream.ts'

type Phase = 'parked' | 'attaching' | 'restoring' | 'requeueing' | 'restored' | 'live' | 'closed'

const NEXT: Readonly<Record<Phase, readonly Phase[]>> = {
  parked: ['attaching', 'closed'],
  attaching: ['restoring', 'restored', 'parked', 'closed'],
  restoring: ['requeueing', 'restored', 'parked', 'closed'],
  requeueing: ['restored', 'parked', 'closed'],
  restored: ['live', 'parked', 'closed'],
  live: ['parked', 'closed'],
  closed: [],
}

export abstract class SessionFront implements ConnectionEvents {
  phase: Phase = 'parked'
  readonly suspects: Suspects
  readonly flow: Flow
  readonly notices: Notices
  readonly patience: Patience
  gate: GuestGate | null = null
  protected readonly hub: Hub<SessionFront>
  protected readonly client: Peer
  /** In front of a cluster, this is the same object as `client`: the leg. */
  protected readonly relay: Relay | null
  protected readonly origin: ClientOrigin
  protected readonly secret: string
  readonly state: ClientState = new ClientState(() => this.hub.now())
  protected readonly requests = new Requests(this.state, () => this.hub.now())
  protected readonly replies: Replies
  protected readonly outcomes: Outcomes
  protected readonly restoration: Restoration
  protected upstream: Upstream | null = null
  protected wasLive = false
  /** When the phase began, and when the wait for a primary began. */
  protected phaseAt = 0
  heldAt: number
  /** Why the last server was lost. */
  protected trouble: string
  /** Set when no more requests are taken; and whether the server has been told. */
  protected ending: CloseReason | null = null
  protected isHalfClosed = false
  protected hasQuit = false
  /** Servers may have an entry for it that no PROXY END has removed. */
  protected mayHaveEntry = false
  protected wasRecorded = false
  /** It has the client since the deployment has grown to shards. */
  protected successor: ConnectionEvents | null = null
  private isFlushDue = false

  constructor(hub: Hub<SessionFront>, client: Peer, origin: ClientOrigin, relay: Relay | null = null) {
    this.relay = relay
    this.trouble = `no ${relay === null ? 'sentinel' : 'node'} has named a primary`
    this.replies = new Replies(this.requests, this.state, relay?.cuts ?? null)
    this.outcomes = new Outcomes(this.requests, this.replies)
    this.hub = hub
    this.client = client
    this.origin = origin
    this.secret = hub.ports.random.hex(SECRET_CHARS)
    this.suspects = new Suspects(this.requests, 1 + Number.parseInt(hub.ports.random.hex(12), 16))
    this.restoration = new Restoration(this.requests, this.replies, this.state, hub)
    this.patience = new Patience(hub)
    this.flow = new Flow(this, client, this.requests, this.replies, hub.budget)
    this.notices = new Notices(this, client)
    this.heldAt = hub.now()
  }

  get bufferedBytes(): number {
    const unsent = this.client.pending() + (this.upstream?.transport.pending() ?? 0)
    return this.requests.bytes.length + this.replies.bytes.length + unsent
  }

  /** Whether the requests of others may depend on what it restores. */
  get goesFirst(): boolean {
    const { requests, state } = this
    const follows = requests.next?.name === 'XREAD' || requests.next?.name === 'TS.READ'
    return this.wasLive && (state.subscribed > 0 || state.scripts.size > 0 || follows)
  }

  /** Whether it has waited for this server with a CLIENT KILL, which must find the others there. */
  get goesLast(): boolean {
    const kills = ({ name, words }: Notable): boolean => name === 'CLIENT' && /^kill$/i.test(words[1] ?? '')
    return this.outcomes.attempt > 1 && this.requests.notables.values().some(kills)
  }

  get awaitsReply(): boolean {
    return this.requests.count > this.requests.answered
  }

  get willAnswer(): boolean {
    return this.phase === 'live' && this.awaitsReply && !this.isBlocked && !this.isOpaque
  }

  /** Its requests wait only for its first connection. */
  get isArriving(): boolean {
    return this.outcomes.attempt === 1 && this.phase !== 'parked' && this.requests.count > 0
  }

  get isBlocked(): boolean {
    return this.requests.next?.kind === 'blocking'
  }

  /** See `Notified` for these three. */
  get blockMs(): number {
    return this.isBlocked && this.requests.multi === 0 ? timeoutMsOf(this.requests.next!) : 0
  }

  get mayPush(): boolean {
    return this.replies.isBetweenValues
  }

  get listens(): boolean {
    return this.state.listens
  }

  /** See `Guest` for these three. */
  get isAtRest(): boolean {
    const { isSentWhole, multi, unsentBytes } = this.requests
    return !this.awaitsReply && isSentWhole && unsentBytes === 0 && multi === 0 && !this.state.isWatching
  }

  get isOpaque(): boolean {
    return this.requests.count >= this.requests.opaqueFrom
  }

  get isClosed(): boolean {
    return this.phase === 'closed'
  }

  get isInMulti(): boolean {
    return this.requests.multi > 0 && this.phase !== 'closed'
  }

  get needsPrimary(): boolean {
    return this.awaitsReply || this.state.listens
  }

  protected enter(phase: Phase): void {
    assert(NEXT[this.phase].includes(phase), 'a session goes through its phases in order')
    assert(
      (this.upstream === null) === (phase === 'parked' || phase === 'closed'),
      'the others have a server',
    )
    this.phase = phase
    this.phaseAt = this.hub.now()
    this.hub.changed(this)
  }

  // The flow of bytes ---------------------------------------------------------------------------------------

  data(chunk: Uint8Array, n: number): void {
    if (this.successor !== null) return this.successor.data(chunk, n)
    if (this.ending !== null || this.gate?.takes(chunk, n)) return
    const { count } = this.requests
    this.patience.heard()
    this.requests.add(chunk, n)
    this.hub.stats.requests += this.requests.count - count
    this.flow.fromClient(this.requests.count > count)
    this.notices.offerMove()
    if (this.requests.unsentBytes > WINDOW) this.flush()
    else this.flushSoon()
  }

  /** A relay's `data`. */
  submit(args: Args): void {
    if (this.phase !== 'live' && !this.needsPrimary) this.heldAt = this.hub.now()
    this.patience.heard()
    this.requests.addWhole(args)
    if (this.requests.unsentBytes > WINDOW) this.flush()
    else this.flushSoon()
  }

  flushSoon(): void {
    if (!this.isFlushDue) this.hub.flushSoon(this)
    this.isFlushDue = true
  }

  flush(): void {
    const { flow, outcomes, requests } = this
    const upstream = this.phase === 'live' ? this.upstream : null
    this.isFlushDue = false
    if (this.phase === 'closed' || this.gate?.closes()) return
    if (this.relay !== null && this.isOpaque) return this.close('state')
    if (outcomes.waitsInVain) return this.close('unknown-outcome')
    this.restoration.noteBlocking()
    if (this.replies.bytes.length > 0) {
      if (!this.replies.isBetweenValues) this.notices.sending()
      this.state.redisson.served()
      flow.toClient(upstream)
    }
    if (upstream?.address === this.hub.primary) {
      if (!this.isHalfClosed) flow.toServer(upstream, outcomes)
      if (this.ending !== null) this.finish()
    } else if (requests.unsentBytes > WINDOW) flow.pauseClient(true)
  }

  // The end -------------------------------------------------------------------------------------------------

  /** The client has closed its side. As on a server, it gets the replies that need no waiting. */
  ended(): boolean {
    if (this.successor !== null) return this.successor.ended!()
    if (this.hasGivenUp) this.giveUp()
    this.ending = 'client'
    if (this.phase === 'live' || this.isArriving) this.flush()
    else this.close('client')
    return true
  }

  /** Takes no more requests, and closes when those in flight are answered. */
  drain(): void {
    this.ending ??= 'drain'
    if (!this.awaitsReply) this.close(this.ending)
    else this.flush()
  }

  private finish(): void {
    if (!this.awaitsReply && !this.isOpaque) return this.close(this.ending!)
    const mayTakeForEver = this.isBlocked || this.isOpaque
    if (this.isHalfClosed || (this.ending === 'drain' && !mayTakeForEver)) return
    // An element that the server has popped meanwhile still arrives.
    this.isHalfClosed = true
    this.endRecords()
    this.upstream!.transport.end(true)
  }

  private endRecords(): void {
    if (this.outcomes.resumeToken !== '' && this.requests.isSentWhole) {
      this.upstream?.ask([['PROXY', 'END']])
      this.mayHaveEntry = this.upstream === null || this.hasQuit || this.awaitsReply
    }
    this.outcomes.resumeToken = ''
  }

  readonly closed = (): void => {
    if (this.successor !== null) return this.successor.closed()
    if (this.hasGivenUp) return this.giveUp()
    this.flush()
    this.close('client')
  }

  /** For a client that leaves. One that closed its side at once, or reads slowly, has not waited in vain. */
  private get hasGivenUp(): boolean {
    if (this.crossed.length > 0) return true
    const isWaiting = this.awaitsReply && this.relay === null && this.client.pending() === 0
    return isWaiting && !this.requests.hasMuted && this.ending !== 'client' && this.patience.isExhausted
  }

  /** For a client that leaves: the digests of the requests whose replies it may not have read. */
  private get crossed(): [number, string][] {
    const { nearMiss } = this.patience
    if (!nearMiss?.isTimeout(this.hub.now())) return []
    return nearMiss.digests.filter(([number]) => number <= this.requests.answered)
  }

  /** See `Guest`. */
  giveUp(isPooled = false): void {
    if (this.phase === 'closed') return
    this.upstream?.close(true)
    this.reportDoubts(isPooled)
    this.outcomes.resumeToken = ''
    this.close('client')
  }

  /**
   * The client will get no replies to the requests that may have run. The primary keeps them for a resend.
   */
  private reportDoubts(isPooled = false): void {
    const { hub, origin, outcomes, requests, secret } = this
    const { answered, opaqueFrom, sent } = requests
    const { crossed, patience } = this
    const digests = [...crossed, ...(answered < sent && sent < opaqueFrom ? requests.digests() : [])]
    if (outcomes.resumeToken === '' || digests.length === 0) return
    const sentAt = crossed.length > 0 ? patience.nearMiss!.sentAt : hub.now() - patience.waitedMs
    const { addr, names } = origin
    const session = { secret, ticket: outcomes.resumeToken, answered, addr, names, user: this.state.user }
    hub.departed.abandon({ ...session, requests: digests, isPooled }, sentAt)
    outcomes.resumeToken = ''
    this.wasRecorded = false
  }

  refused(error: string): void {
    this.trouble = error
    this.close('refused', error)
  }

  /** The proxy is over its budget. */
  evict(): void {
    this.trouble = `${this.origin.addr} does not read its replies, and client-buffer-budget is used up`
    this.upstream?.close(true)
    this.close('slow-client')
    this.client.destroy()
  }

  /** @param error for a client of which nothing has run; another would take it for a request's reply */
  close(reason: CloseReason, error?: string): void {
    if (this.phase === 'closed') return
    const { client, hub } = this
    this.ending = reason
    client.cork?.()
    this.notices.sending()
    this.replies.sendTo(client)
    this.flow.end()
    if (reason !== 'client') this.reportDoubts()
    if (this.phase === 'live' && hub.isDraining && !this.isHalfClosed)
      this.upstream?.ask(this.replies.listener.leave())
    if (this.phase === 'live') this.endRecords()
    this.upstream?.close(this.phase !== 'live')
    this.upstream = null
    if (this.wasRecorded) hub.departed.add(this.secret, !this.mayHaveEntry)
    this.enter('closed')
    this.requests.bytes.release(0)
    this.replies.bytes.release(0)
    const ending = { reason, trouble: this.trouble, error: this.wasLive ? undefined : error }
    if (this.relay === null) endClient(hub, client, this.origin, ending, this.gate)
    else this.relay.left(ending)
  }
}
