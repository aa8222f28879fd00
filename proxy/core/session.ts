/**
 * One client's connection, over as many connections to servers as it takes.
 *
 *   parked -> attaching -> restoring -> (requeueing) -> restored -> live
 *
 * Every phase leads back to `parked` when the server is lost. The client's requests are sent only while it is
 * `live`, so a second failure during a resumption adds no doubt to that of the first.
 */
import { latin1Bytes } from '../../shared/bytes/text.ts'
import type { Accepted, ConnectionEvents } from '../../shared/ports/network.ts'
import type { Attachment } from '../../shared/resp/proxy-protocol.ts'
import type { Words } from '../../shared/resp/request.ts'
import { invalidation, NO_KEYS } from '../../shared/tracking/messages.ts'
import type { Address } from '../config/directives.ts'
import { ClientState } from './client-state.ts'
import { resumed } from './notable.ts'
import type { ProxyPorts } from './ports.ts'
import { Replies } from './replies.ts'
import { Requests } from './requests.ts'
import type { CloseReason, Stats } from './stats.ts'
import { Upstream, type UpstreamEvents, type Welcome } from './upstream.ts'

/** With so many bytes waiting for one side, the other is not read. */
const WINDOW = 256 * 1024
/** To keep fewer bytes of replies costs a server less than to read an acknowledgement. */
const ACK_BYTES = 64
const CONNECT_MS = 3000
/** How long a former primary that does not record may take to say what it has run. */
const FAREWELL_MS = 250
/** A connection that has lasted this long has ended the wait, even without a reply. */
const STABLE_MS = 1000
const INVALIDATE_ALL = invalidation(NO_KEYS[3])
const BLANK_LINE = latin1Bytes('\r\n')
const PASSING = /^-(BUSY|LOADING|MASTERDOWN|READONLY|NOREPLICAS No quorum)|\r\nrole\r\n\$7\r\nreplica\r/

export type Identity = Pick<Attachment, 'addr' | 'names' | 'isRemote' | 'lacksCertificate'>
type Phase = 'parked' | 'attaching' | 'restoring' | 'requeueing' | 'restored' | 'live' | 'closed'

/** What a session needs of its proxy. */
export interface Hub {
  readonly ports: ProxyPorts
  readonly stats: Stats
  readonly primary: Address | null
  readonly usesTls: boolean
  readonly reach: { isHeard: boolean }
  /** Monotonic ms. */
  now(): number
  /** Calls `flush` when all that has arrived is handled. */
  flushSoon(session: Session): void
  /** Its phase has changed. */
  changed(session: Session): void
  /** Logs a warning, unless it has just done so. */
  warn(text: string): void
}

export class Session implements ConnectionEvents, UpstreamEvents {
  phase: Phase = 'parked'
  private readonly hub: Hub
  private readonly client: Accepted
  private readonly identity: Identity
  private readonly secret: string
  private readonly state = new ClientState()
  private readonly requests = new Requests(this.state)
  private readonly replies = new Replies(this.requests, this.state)
  private upstream: Upstream | null = null
  private attempt = 0
  private ticket = ''
  /** What has arrived since the server was last told so. */
  private unackedBytes = 0
  private wasLive = false
  /** The sync set that confirms its writes, or ''; and whether a failover may have lost some of them. */
  private confirmedBy = ''
  private mayHaveLost = false
  /** When the phase began, and the wait for a primary; and the replies at the end of that wait. */
  private phaseAt = 0
  private heldAt: number
  private answeredBefore = 0
  /** Why the last server was lost. */
  private trouble = 'no sentinel has named a primary'
  /** A server without PROXY that has closed the connection. If it is still the primary, it has meant it. */
  private closedBy: Address | null = null
  /** The number of the blocking request whose time runs, and since when. */
  private blocking = 0
  private blockingAt = 0
  /** Set when no more requests are taken; and whether the server has been told. */
  private ending: CloseReason | null = null
  private isHalfClosed = false
  private isFlushDue = false
  private isClientPaused = false
  private isServerPaused = false

  constructor(hub: Hub, client: Accepted, identity: Identity) {
    this.hub = hub
    this.client = client
    this.identity = identity
    this.secret = hub.ports.random.hex(32)
    this.heldAt = hub.now()
  }

  get bufferedBytes(): number {
    const unsent = this.client.pending() + (this.upstream?.transport.pending() ?? 0)
    return this.requests.bytes.length + this.replies.bytes.length + unsent
  }

  /** Whether the requests of others may depend on what it restores. */
  get goesFirst(): boolean {
    const { requests, state } = this
    return this.wasLive && (state.subscribed > 0 || state.scripts.size > 0 || requests.next?.name === 'XREAD')
  }

  get awaitsReply(): boolean {
    return this.requests.count > this.requests.answered
  }

  // The flow of bytes ---------------------------------------------------------------------------------------

  data(chunk: Uint8Array, n: number): void {
    if (this.ending !== null) return
    const { count } = this.requests
    this.requests.add(chunk, n)
    this.hub.stats.requests += this.requests.count - count
    if (this.requests.unsentBytes > WINDOW) this.flush()
    else this.flushSoon()
  }

  received(chunk: Uint8Array, n: number): void {
    const { replies, requests } = this
    const stop = replies.add(chunk, n)
    this.hub.reach.isHeard = true
    this.unackedBytes += n
    if (stop === 'quit') return this.close('client')
    if (stop !== null) {
      if (stop === 'farewell' || (stop === 'refusal' && requests.sent === requests.answered + 1))
        this.rewind()
      return this.lost('it is no longer the primary')
    }
    if (replies.own.length > 0 && replies.awaitedOwn === 0) this.checkRestored()
    if (replies.bytes.length > WINDOW) this.flush()
    else this.flushSoon()
  }

  private flushSoon(): void {
    if (!this.isFlushDue) this.hub.flushSoon(this)
    this.isFlushDue = true
  }

  flush(): void {
    const { client, requests, upstream } = this
    this.isFlushDue = false
    if (this.phase === 'closed') return
    // WAIT would vouch for writes that this server may never have had.
    if (this.mayHaveLost && requests.lastWait > requests.answered) return this.close('unknown-outcome')
    const { next } = requests
    if (next?.kind === 'blocking' && next.number !== this.blocking) {
      this.blocking = next.number
      this.blockingAt = this.hub.now()
    }
    if (this.replies.bytes.length > 0) {
      this.replies.sendTo(client)
      if (client.pending() > WINDOW) this.pauseServer()
    }
    if (this.phase === 'live' && upstream!.address === this.hub.primary) {
      if (requests.unsentBytes > 0) this.send(upstream!)
      if (this.ending !== null) this.finish()
    } else if (requests.unsentBytes > WINDOW) this.pauseClient(true)
  }

  private send(upstream: Upstream): void {
    const { requests } = this
    const { transport } = upstream
    const { buf, end } = requests.bytes
    if (this.ticket !== '' && requests.isSentWhole && this.unackedBytes >= ACK_BYTES) {
      this.unackedBytes = 0
      upstream.sendWithAck(requests.answered, buf, end - requests.unsentBytes, end)
    } else transport.send(buf, end - requests.unsentBytes, end)
    requests.markSent()
    if (requests.sent >= requests.opaqueFrom) this.endRecords()
    if (this.isClientPaused || transport.pending() <= WINDOW) return
    this.pauseClient(true)
    transport.drained(() => this.pauseClient(false))
  }

  private pauseClient(paused: boolean): void {
    if (paused !== this.isClientPaused) this.client.pause(paused)
    this.isClientPaused = paused
  }

  private pauseServer(): void {
    if (this.phase === 'live') this.upstream!.transport.pause(true)
    if (this.isServerPaused) return
    this.isServerPaused = true
    this.client.drained(() => {
      this.isServerPaused = false
      this.upstream?.transport.pause(false)
    })
  }

  // From one server to the next -----------------------------------------------------------------------------

  private enter(phase: Phase): void {
    this.phase = phase
    this.phaseAt = this.hub.now()
    this.hub.changed(this)
  }

  connect(): void {
    const { hub, requests, secret, ticket } = this
    if (this.phase !== 'parked' || hub.primary === null) return
    const [user, password] = hub.ports.logins().server
    const progress = {
      attempt: ++this.attempt,
      ticket,
      answered: requests.answered,
      doubts: requests.doubts(),
    }
    this.upstream = new Upstream(
      hub.ports,
      hub.primary,
      { ...progress, ...this.identity, secret, user, password },
      this,
    )
    this.enter('attaching')
  }

  /** The sentinels name another primary. */
  moved(): void {
    const { requests, upstream } = this
    const leave = (): void => {
      if (upstream !== null && upstream === this.upstream) this.lost('the primary has changed')
      this.connect()
    }
    if (this.phase !== 'live' || this.ticket !== '' || requests.sent === requests.answered) leave()
    else this.hub.ports.timers.after(FAREWELL_MS, leave)
  }

  /** A host that has lost power has closed no connection, and says so only when it gets a byte. */
  nudge(): void {
    if (this.upstream?.isOpen && !this.isHalfClosed && (this.phase !== 'live' || this.requests.isSentWhole))
      this.upstream.ask([], BLANK_LINE)
  }

  lost(reason: string | null): void {
    const { hub, replies, requests } = this
    const upstream = this.upstream!
    const isLive = this.phase === 'live'
    const hasServed =
      isLive && (requests.answered > this.answeredBefore || hub.now() - this.phaseAt > STABLE_MS)
    upstream.close(true)
    this.upstream = null
    const { host, port } = upstream.address
    this.trouble = `${host}:${port}: ${reason ?? 'it has closed the connection'}`
    this.closedBy = isLive && reason === null && !upstream.knowsProxies ? upstream.address : null
    replies.cut()
    // Nobody waits for these requests any more, so they must not run much later.
    if (this.ending === 'client' || this.isHalfClosed) return this.close(this.ending!)
    if (!this.isMovable) return this.close(reason === null ? 'server' : 'state')
    if (replies.isTorn) return this.close('unknown-outcome')
    if (isLive) this.invalidate()
    if (hasServed) this.heldAt = hub.now()
    this.enter('parked')
    if (hasServed) this.connect()
  }

  private get isMovable(): boolean {
    return this.requests.sent < this.requests.opaqueFrom && this.state.isMovable
  }

  private invalidate(): void {
    if (this.state.isTracking && this.state.isResp3) this.replies.add(INVALIDATE_ALL, INVALIDATE_ALL.length)
    this.flushSoon()
  }

  private rewind(): void {
    if (this.requests.sent >= this.requests.opaqueFrom) return
    this.hub.stats.resentRequests += this.requests.sent - this.requests.answered
    this.requests.rewind()
  }

  attached(welcome: Welcome | null): void {
    const { hub, replies, requests } = this
    const { answered } = requests
    replies.mindsErrors = welcome === null
    if (welcome !== null) replies.add(welcome.replies, welcome.replies.length)
    hub.stats.recoveredReplies += requests.answered - answered
    if (welcome?.isBelieved === false)
      hub.warn("Clients are shown with the proxy's address: it has no login that may run PROXY")
    if (!this.isMovable) return this.close('state')
    if (!(welcome?.mayGoOn ?? requests.sent === answered) || !requests.areKept)
      return this.close('unknown-outcome')
    if (welcome === null && this.state.isWatching) return this.close('state')
    // No server tracks the keys of the replies that were just recovered.
    if (requests.answered > answered) this.invalidate()
    this.ticket = welcome?.ticket ?? ''
    const set = welcome?.confirms && !this.state.hasOptedOut ? this.ticket.split(':')[0]! : ''
    this.mayHaveLost ||= answered > 0 && (set === '' || set !== this.confirmedBy)
    this.confirmedBy = set
    this.rewind()
    this.restore(this.upstream!)
  }

  private restore(upstream: Upstream): void {
    const { replies, requests, state } = this
    const load = upstream.knowsProxies ? ['PROXY', 'SCRIPT'] : ['SCRIPT', 'LOAD']
    const own: Words[] = [
      // The proxy's certificate may have logged the connection in.
      ...(!upstream.knowsProxies && this.hub.usesTls ? [['RESET']] : []),
      ...state.logins(),
      ...(upstream.knowsProxies ? [] : [['HELLO']]),
      ...(this.wasLive ? [...state.scripts].map(source => [...load, source]) : []),
      ...state.requests(requests.multi > 0 ? requests.multi - 1 : requests.answered),
      ...(requests.multi > 0 ? [['MULTI']] : []),
    ]
    replies.awaitedOwn = own.length
    upstream.ask(own)
    this.enter(replies.awaitedOwn === 0 ? 'restored' : 'restoring')
  }

  /** Only after MULTI has succeeded: otherwise these would run. If one is refused now, EXEC says so. */
  private requeue(): void {
    const { replies, requests } = this
    // A request without its argument spoils the transaction.
    const own = replies.isDoomed ? [['ECHO']] : []
    replies.awaitedOwn = own.length + requests.answered - requests.multi
    this.upstream!.ask(own, requests.openTransaction())
    this.enter('requeueing')
  }

  private checkRestored(): void {
    const own = this.replies.own.splice(0)
    const passing = own.find(reply => PASSING.test(reply))
    if (passing !== undefined)
      return this.lost(passing.startsWith('-') ? passing.slice(1, -2) : 'it is a replica')
    if (this.closedBy === this.upstream!.address) return this.close('server')
    if (this.phase === 'requeueing') return this.enter('restored')
    // The question for the role needs a login, and a script may be refused where EVAL is not.
    const error = own.find(reply => /^-(?!NOAUTH HELLO|.*\bscript\b)/.test(reply))
    if (error !== undefined) {
      this.trouble = error.slice(1, -2)
      this.close('state')
    } else if (this.requests.openTransaction().length > 0) this.requeue()
    else this.enter('restored')
  }

  /** Ends the phase `restored`. */
  goLive(): void {
    const { hub, requests } = this
    const { answered, next } = requests
    const own: Words[] = []
    if (this.upstream!.knowsProxies)
      own.push(['PROXY', 'START', String(answered), this.state.isWatching ? 'WATCHED' : 'CLEAN'])
    if (this.attempt > 1 && next?.number === this.blocking) {
      own.push(resumed(next, hub.now() - this.blockingAt))
      requests.skip()
    }
    this.upstream!.ask(own)
    if (this.wasLive) hub.stats.resumptions++
    this.wasLive = true
    this.answeredBefore = answered
    this.enter('live')
    this.pauseClient(false)
    this.flush()
  }

  /** @param isAbandoned the primary has been down or out of reach for `holdMs`, and has no successor */
  tick(now: number, holdMs: number, isAbandoned: boolean): void {
    const { requests } = this
    requests.bytes.shrink()
    this.replies.bytes.shrink()
    if (this.phase === 'live') {
      if (!isAbandoned || !this.awaitsReply) return
      this.trouble = 'the primary is down or out of reach'
      this.upstream!.close(true)
      this.close('hold-timeout')
    } else if (now - this.heldAt >= holdMs) {
      this.close('hold-timeout', `MASTERDOWN The proxy has no primary (${this.trouble})`)
    } else if (this.upstream?.isOpen === false && now - this.phaseAt > CONNECT_MS)
      this.lost('Connection timed out')
  }

  // The end -------------------------------------------------------------------------------------------------

  /** The client has closed its side. As on a server, it gets the replies that need no waiting. */
  ended(): void {
    this.ending = 'client'
    const isArriving = this.attempt === 1 && this.phase !== 'parked' && this.requests.count > 0
    if (this.phase === 'live' || isArriving) this.flush()
    else this.close('client')
  }

  /** Takes no more requests, and closes when those in flight are answered. */
  drain(): void {
    this.ending ??= 'drain'
    if (!this.awaitsReply) this.close(this.ending)
    else this.flush()
  }

  private finish(): void {
    const { answered, count, next, opaqueFrom } = this.requests
    if (answered === count && count < opaqueFrom) return this.close(this.ending!)
    const mayTakeForEver = next?.kind === 'blocking' || count >= opaqueFrom
    if (this.isHalfClosed || (this.ending === 'drain' && !mayTakeForEver)) return
    // An element that the server has popped meanwhile still arrives.
    this.isHalfClosed = true
    this.endRecords()
    this.upstream!.transport.end(true)
  }

  private endRecords(): void {
    if (this.ticket !== '' && this.requests.isSentWhole) this.upstream?.ask([['PROXY', 'END']])
    this.ticket = ''
  }

  readonly closed = (): void => {
    this.flush()
    this.close('client')
  }

  refused(error: string): void {
    this.trouble = error
    this.close('refused', error)
  }

  killed(): void {
    this.close('server')
  }

  /** @param error for a client of which nothing has run; another would take it for a request's reply */
  close(reason: CloseReason, error?: string): void {
    if (this.phase === 'closed') return
    const { client, hub } = this
    this.ending = reason
    this.replies.sendTo(client)
    if (error !== undefined && !this.wasLive) client.send(latin1Bytes(`-${error}\r\n`), 0, error.length + 3)
    // Unread bytes would make the system reset the connection, and lose the last replies.
    this.pauseClient(false)
    client.end()
    if (this.phase === 'live') this.endRecords()
    this.upstream?.close(this.phase !== 'live')
    this.upstream = null
    hub.stats.closed[reason]++
    hub.ports.log.verbose(`Closed ${this.identity.addr}: ${reason}`)
    if (!/client|server|drain/.test(reason))
      hub.warn(`Closing connections (${reason}) after: ${this.trouble}`)
    this.enter('closed')
  }
}
