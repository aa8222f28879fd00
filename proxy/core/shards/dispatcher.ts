/**
 * One client's connection to a proxy in front of a cluster. It feeds requests to the `Router`, writes the
 * replies, enforces the limits on memory and time, and closes the client when one of its legs fails.
 */
import { withView } from '../../../shared/bytes/view.ts'
import type { ConnectionEvents, Incoming } from '../../../shared/ports/network.ts'
import { Args } from '../../../shared/resp/args.ts'
import { invalidatedKeys, messageOf } from '../../../shared/tracking/messages.ts'
import type { Guest } from '../backend.ts'
import { ClientState } from '../client-state.ts'
import type { Estate } from '../estate.ts'
import { type ClientOrigin, type Ending, endClient, type GuestGate } from '../hub.ts'
import { Notices } from '../notices.ts'
import { Patience } from '../patience.ts'
import { INVALIDATE_ALL } from '../session.ts'
import type { CloseReason } from '../stats.ts'
import { Backpressure } from './backpressure.ts'
import { type Call, THIS_SHARD } from './call.ts'
import { Input } from './input.ts'
import type { Leg, LegEvents } from './leg.ts'
import { Legs, type Shards } from './legs.ts'
import { Output, PUSH } from './output.ts'
import { Router } from './router.ts'
import { requestMax, tooLarge } from './sizes.ts'
import type { ClientContext } from './task.ts'
import { HELD_MAX } from './task-replies.ts'

const BUFFERS_TOO_MUCH =
  'its replies cannot be passed on as they arrive, and do not fit into client-buffer-budget'
const BROKEN = 'a shard has refused its part of a large reply that had already begun'
/** The limit on the unprocessed input of a client that has not logged in. */
const UNAUTHENTICATED_BYTES_MAX = 1 << 20
/** Beyond this, replies do not wait until the nodes count a new subscription. */
const UNCOUNTED_BYTES_MAX = 1 << 20
/** The longest pause before a retry. */
const BACKOFF_MAX_MS = 64

export class Dispatcher implements ConnectionEvents, ClientContext, Guest, LegEvents {
  readonly shards: Shards
  readonly state: ClientState
  readonly legs: Legs
  readonly input: Input = new Input()
  readonly output: Output
  readonly flow: Backpressure
  readonly notices: Notices
  readonly isOpaque = false
  caching: Args | null = null
  readonly patience: Patience
  gate: GuestGate | null = null
  isClosed = false
  private readonly router: Router
  private readonly client: Incoming
  private readonly origin: ClientOrigin
  private readonly onClose: () => void
  /** Why the connection is ending. Once this is set, no further input is accepted. */
  private ending: CloseReason | null = null
  private isFlushDue = false
  /** The number of redirects since a new request was last taken. */
  private redirects = 0
  /** The latest redirect of the current second, or ''. */
  private redirect = ''
  /** For how many seconds the client has only been redirected, or the proxy has known no shards. */
  private stuckS = 0
  private isBackingOff = false
  private idleS = 0
  /** For how many seconds the client's side of the connection has been closed. */
  private endedS = 0

  constructor(shards: Shards, client: Incoming, origin: ClientOrigin, clientId: number, onClose: () => void) {
    this.shards = shards
    this.client = client
    this.origin = origin
    this.onClose = onClose
    this.output = new Output(shards.host.budget)
    this.state = new ClientState(() => shards.host.now())
    this.legs = new Legs(shards, origin, clientId, this.state, this)
    this.router = new Router(this)
    this.patience = new Patience(shards.host)
    this.flow = new Backpressure(this, client, shards.host.budget)
    this.notices = new Notices(this, client)
  }

  /** Goes on where a session with the former deployment has ended. The shards must be known. */
  inherit(estate: Estate, marks: ReadonlyMap<string, string>): void {
    const { input, router, shards, state } = this
    const { state: former, answered, incomplete } = estate
    state.inherit(former, true)
    state.loggedInAt = former.loggedInAt
    state.notices = former.notices
    for (const source of this.isLoggedIn ? former.scripts : []) shards.scripts.note(Args.ofList([source]), 0)
    router.subscriptions.inherit(former, marks)
    router.transaction.hasLostWatch = former.isWatching
    for (const shard of state.isTracking ? shards.map.owners : []) this.legs.at(shard)
    this.output.muted = estate.muted + answered.length
    input.putBack([...answered, ...estate.unanswered])
    input.feed(withView(incomplete), incomplete.length)
    input.retain()
    this.flushSoon()
  }

  get isLoggedIn(): boolean {
    if (!this.shards.view!.needsLogin || this.state.hasLogin) return true
    return Object.values(this.origin.names).some(names => names.length > 0)
  }

  get isBusy(): boolean {
    return this.router.isBusy
  }

  /** See `Notified` for these four. */
  get awaitsReply(): boolean {
    return this.isBusy
  }

  get blockMs(): number {
    return Math.max(0, ...this.legs.all().map(({ session }) => session.blockMs))
  }

  get mayPush(): boolean {
    const { bytes, isMidReply, muted } = this.output
    return bytes.length === 0 && !isMidReply && muted === 0
  }

  get listens(): boolean {
    return this.state.listens || this.router.subscriptions.leg !== null
  }

  get isAtRest(): boolean {
    const { transaction } = this.router
    return !this.isBusy && this.input.bytes === 0 && !transaction.isOpen && !transaction.isWatching
  }

  get queuedBytes(): number {
    return this.router.transaction.bytes
  }

  get bufferedBytes(): number {
    return this.legs.all().reduce((sum, { session }) => sum + session.bufferedBytes, this.flow.counted)
  }

  get isWaiting(): boolean {
    return !this.shards.isKnown || this.legs.all().some(({ calls, isLive }) => calls.length > 0 && !isLive)
  }

  get isStalled(): boolean {
    return (
      this.flow.isThrottled ||
      this.legs.all().some(({ calls, shard }) => calls.length > 0 && !shard.isHealthy)
    )
  }

  // The flow of bytes ---------------------------------------------------------------------------------------

  data(chunk: Uint8Array, n: number): void {
    if (this.ending !== null || this.gate?.takes(chunk, n)) return
    const { stats } = this.shards.host
    const { requests } = stats
    this.idleS = 0
    this.patience.heard()
    this.input.feed(chunk, n)
    this.pump()
    if (this.isClosed) return
    this.flow.received(stats.requests > requests)
    this.notices.offerMove()
    if (this.input.bytes > 0 || this.output.bytes.length > 0 || this.input.isBad) this.flushSoon()
  }

  /** Routes requests until one of them must wait or the input is used up. */
  private pump(): void {
    const { input, shards, router } = this
    if (shards.isKnown) {
      input.parser.maxBulk = shards.view!.bulkMax
      while (
        !this.isBackingOff &&
        router.resume() &&
        !this.isClosed &&
        !this.flow.isThrottled &&
        input.hasMore
      ) {
        input.parser.authenticated = this.isLoggedIn
        const args = input.peek()
        if (args === null || !router.take(args)) break
        this.state.redisson.heard(args)
        shards.host.stats.requests++
        this.redirects = 0
      }
    }
    input.retain()
  }

  flushSoon(): void {
    if (!this.isFlushDue) this.shards.host.flushSoon(this)
    this.isFlushDue = true
  }

  /**
   * Runs at the end of a round of the event loop: routes what has waited, writes replies and checks limits.
   */
  flush(): void {
    const { flow, input, output } = this
    this.isFlushDue = false
    if (!this.isClosed && !flow.isThrottled) output.taskReplies.passOn()
    if (!this.isClosed) this.pump()
    if (this.isClosed || this.gate?.closes()) return
    const wasThrottled = flow.isThrottled
    if (output.bytes.length > 0) {
      this.notices.sending()
      this.patience.served()
      this.state.redisson.served()
    }
    if (!this.router.subscriptions.isUncounted || output.bytes.length > UNCOUNTED_BYTES_MAX)
      output.sendTo(this.client)
    flow.adjust()
    if ((wasThrottled || output.taskReplies.isReady) && !flow.isThrottled) this.flushSoon()
    this.legs.review()
    if (this.exceedsLimit) this.close({ reason: 'server', trouble: '' })
    else if (input.arrivingBytes > requestMax(this.shards.host.budget)) this.refused(tooLarge('request'))
    else if (this.buffersTooMuch) this.close({ reason: 'slow-client', trouble: BUFFERS_TOO_MUCH })
    else if (output.taskReplies.isBroken) this.close({ reason: 'state', trouble: BROKEN })
    else if (input.isBad && !this.isBusy)
      this.close({ reason: 'server', trouble: '', error: `ERR ${input.parser.error}` })
    else if (this.ending !== null) this.finish()
  }

  /**
   * Whether buffered replies exceed the budget and backpressure cannot stop them. A redirected request is
   * sent again only when all later calls have been answered, so their replies must be read, and kept until it
   * has its own.
   */
  private get buffersTooMuch(): boolean {
    const { taskReplies, heldBytes, queue } = this.output
    if (taskReplies.exceedsBudget(this.legs)) return true
    return heldBytes > HELD_MAX && queue[0]!.withdrawn !== null && this.shards.host.budget.isUsedUp
  }

  /** Whether the input and the open transaction together exceed the servers' `client-query-buffer-limit`. */
  private get exceedsLimit(): boolean {
    const bytes = this.input.bytes + this.queuedBytes
    if (bytes === 0 || !this.shards.isKnown) return false
    return bytes > (this.isLoggedIn ? this.shards.view!.inputMax : UNAUTHENTICATED_BYTES_MAX)
  }

  // Events of the legs --------------------------------------------------------------------------------------

  replied(call: Call, buf: Uint8Array, from: number, to: number): void {
    if (call.isAnswered) this.legs.completed(call)
    if (call.prelude !== null) {
      const replies = call.prelude.repliesWith(buf.subarray(from, to))
      call.prelude = null
      this.output.add(call, replies, 0, replies.length)
    } else if (call.isForwarded) this.output.add(call, buf, from, to)
    else this.output.gather(call, buf, from, to)
    if (!call.isAnswered) return
    call.onAnswer?.()
    // A tracking client reads a key, the key's slot moves, we tell the client to drop its cache, and only
    // then the old owner's reply arrives. The client would cache that value, and no shard would ever
    // invalidate it. So such a reply is followed by another invalidation.
    if (this.legs.needsBarrier) this.invalidate()
  }

  /** Tells a tracking client to drop its whole cache. */
  private invalidate(): void {
    if (this.state.isTracking && this.state.isResp3)
      this.output.push(INVALIDATE_ALL, 0, INVALIDATE_ALL.length)
  }

  /**
   * Shards always send redirected invalidations as RESP3 pushes. A RESP2 client gets them as pub/sub
   * messages, and only while it is subscribed.
   */
  pushed(buf: Uint8Array, from: number, to: number): void {
    const keys = this.state.isResp3 || buf[from] !== PUSH ? null : invalidatedKeys(buf.subarray(from, to))
    if (keys === null) return this.output.push(buf, from, to)
    const message = messageOf(keys)
    if (this.router.subscriptions.leg !== null) this.output.push(message, 0, message.length)
  }

  /**
   * Another connection has named this one in CLIENT TRACKING REDIRECT, so every shard must have a leg of it.
   */
  bound(): void {
    if (this.state.isBound) return
    this.state.isBound = true
    for (const shard of this.shards.map.owners) this.legs.at(shard)
  }

  /** A leg hands back calls that have not run. The redirect, if there is one, is about the first of them. */
  withdrawn(calls: readonly Call[], redirect: string): void {
    const first = calls[0]?.leadsTo ?? calls[0]
    const [kind, slot, shardId] = redirect.split(' ')
    for (const call of calls) this.legs.completed(call)
    if (first !== undefined && first.slot !== THIS_SHARD && (kind === 'MOVED' || kind === 'ASK')) {
      first.slot = Number(slot)
      first.askAt = kind === 'ASK' ? shardId! : ''
      first.isOrdered ||= kind === 'ASK'
    }
    this.router.withdrawn()
    this.flushSoon()
    if (redirect === '') return
    this.shards.host.stats.redirects++
    this.redirect = redirect
    // A node can redirect before its new view has reached us. Until then each retry goes to the same shard
    // and is redirected again, so we back off.
    if (++this.redirects > 1) this.backOff(this.redirects - 1)
  }

  backOff(tries: number): void {
    if (this.isBackingOff) return
    this.isBackingOff = true
    this.shards.host.ports.timers.after(Math.min(BACKOFF_MAX_MS, 2 ** (tries - 1)), () => {
      this.isBackingOff = false
      this.flushSoon()
    })
  }

  /** A leg's session has closed. That closes the client too, unless we had asked the leg to end. */
  left(leg: Leg, ending: Ending): void {
    const { legs, output } = this
    if (ending.reason === 'drain' && leg.calls.length === 0) {
      // We ended this leg to interrupt a blocking command, but the command was answered at once. The client's
      // remaining requests still run, on a new leg.
      legs.drop(leg)
      return this.flushSoon()
    }
    // The client would read an error as the reply to its oldest unanswered request, and conclude that the
    // request has not run. So the error is sent only if that request was on this leg and nothing else is in
    // flight.
    const isAlone = legs.all().every(({ calls, session }) => calls.length === 0 || session.phase === 'closed')
    const isFirst = isAlone && output.heldBytes === 0 && !output.isMidReply
    const isOfRequest = this.isBusy && isFirst && (output.queue.length > 0 || legs.all().length === 1)
    this.close({
      ...ending,
      reason: this.ending ?? ending.reason,
      error: isOfRequest ? ending.error : undefined,
    })
  }

  loginAgeMsBeside(leg: Leg): number | undefined {
    const { legs, shards, state } = this
    const isLoggedIn = state.hasLogin && legs.all().some(each => each !== leg && each.isReady)
    return isLoggedIn ? Math.ceil(shards.host.now() - state.loggedInAt) : undefined
  }

  stopped(leg: Leg): void {
    this.legs.stopped.add(leg)
  }

  /**
   * Whether the leg must stop reading from its server. Once too many replies wait for an earlier one, only
   * the leg that owes the earlier one is read. If that call was withdrawn, all legs with calls are read,
   * because it is sent again only after they have answered.
   */
  isFull(leg: Leg): boolean {
    const { taskReplies, heldBytes, queue } = this.output
    if (this.flow.isThrottled || taskReplies.holdsBack(leg)) return true
    if (heldBytes <= HELD_MAX) return false
    const head = queue[0]!
    return (
      leg.calls.length === 0 || (head.isForwarded && head.withdrawn === null && !leg.calls.includes(head))
    )
  }

  // Events of the cluster -----------------------------------------------------------------------------------

  /** The slot map was rebuilt. Adapts the legs to it, or closes a client that may have missed something. */
  remap(haveSlotsMoved: boolean): void {
    const { legs, shards, state } = this
    if (haveSlotsMoved && !state.isMovable)
      return this.close({ reason: 'state', trouble: 'slots have moved, and it tracks with REDIRECT' })
    legs.needsBarrier ||= haveSlotsMoved
    if (haveSlotsMoved) this.router.transaction.remap()
    legs.reroute()
    const gap = haveSlotsMoved ? this.router.subscriptions.gap : null
    if (gap !== null) return this.close({ reason: 'missed-messages', trouble: gap })
    for (const leg of legs.all()) {
      const isGone = !shards.map.shards.has(leg.shard.id)
      if (isGone && leg.calls.length > 0)
        return this.close({ reason: 'unknown-outcome', trouble: 'a shard has left the cluster' })
      if (isGone) legs.drop(leg)
      else if (leg.shard.slots.length === 0 && haveSlotsMoved && !this.isBusy) this.retire(leg)
    }
    if (haveSlotsMoved && state.isTracking && !this.isClosed) {
      for (const shard of shards.map.owners) legs.at(shard)
      this.invalidate()
    }
    if (this.isBusy || this.input.hasMore || state.isTracking) this.flushSoon()
  }

  /**
   * Closes a leg whose shard has no slots left. The proxy can vouch for a login only while some leg has it,
   * and the password may have been removed since. So if no other leg has the login, we open one and keep this
   * leg for now.
   */
  private retire(leg: Leg): void {
    const { legs, shards, state } = this
    const canKeepLogin = (each: Leg): boolean => each.isReady && each.shard.slots.length > 0
    if (state.hasLogin && !legs.main.values().some(canKeepLogin)) legs.at(shards.anyShard())
    else legs.drop(leg)
  }

  /** Runs every second: frees memory and enforces the timeouts. */
  review(holdMs: number): void {
    const { shards } = this
    this.flow.review()
    this.input.tidy()
    this.output.bytes.shrink()
    if (this.legs.inFlight > 0) this.legs.reroute()
    // CLIENT LIST and CLIENT KILL find a client only by a leg.
    else if (shards.isKnown && this.isLoggedIn && this.legs.all().length === 0) this.legs.anyLeg()
    this.stuckS = (this.redirects > 1 && this.redirect !== '') || !shards.isKnown ? this.stuckS + 1 : 0
    this.idleS = this.isBusy || this.router.subscriptions.leg !== null ? 0 : this.idleS + 1
    const isHeld = ({ calls, isLive, session }: Leg): boolean =>
      calls.length > 0 && !isLive && !session.isArriving
    // The client has closed its side while its requests wait for a shard. If we kept them, they could run
    // long after the application has given up on them.
    if (this.ending === 'client' && ++this.endedS > 1 && (this.legs.all().some(isHeld) || this.stuckS > 0))
      this.close({ reason: 'client', trouble: '' })
    else if (this.stuckS * 1000 >= holdMs) this.endHold()
    else if (shards.isKnown && shards.view!.idleS > 0 && this.idleS > shards.view!.idleS)
      this.close({ reason: 'server', trouble: '' })
    this.redirect = ''
  }

  private endHold(): void {
    const { isKnown, unreadiness } = this.shards
    const error = isKnown ? undefined : `MASTERDOWN The proxy knows no shards (${unreadiness})`
    this.close({ reason: 'hold-timeout', trouble: isKnown ? this.redirect : unreadiness!, error })
  }

  // The end -------------------------------------------------------------------------------------------------

  /**
   * The client has closed its side. As on a server, it still gets the replies to requests that do not block.
   */
  ended(): boolean {
    this.noticeTimeout()
    this.ending = 'client'
    this.flushSoon()
    return true
  }

  drain(): void {
    this.ending ??= 'drain'
    this.flush()
  }

  /** While the connection is ending: interrupts blocking commands, and closes once everything is answered. */
  private finish(): void {
    if (this.isBusy) for (const leg of this.legs.all()) leg.endWait()
    else if (!this.input.hasMore) this.close({ reason: this.ending!, trouble: '' })
  }

  readonly closed = (): void => {
    this.noticeTimeout()
    this.close({ reason: 'client', trouble: '' })
  }

  /** For a client that leaves; see `SessionFront.hasGivenUp`. */
  private noticeTimeout(): void {
    const isWaiting = this.isBusy && this.ending !== 'client' && this.client.pending() === 0
    if (isWaiting && this.patience.isExhausted) this.giveUp(false)
  }

  giveUp(isPooled: boolean): void {
    this.abandonCalls(isPooled)
    this.close({ reason: 'client', trouble: '' })
  }

  /** The client may send the requests without a reply again. */
  private abandonCalls(isPooled: boolean): void {
    for (const leg of this.legs.all()) if (leg.calls.length > 0) leg.giveUp(isPooled)
  }

  refused(error: string): void {
    this.close({ reason: 'refused', trouble: error, error: this.isBusy ? undefined : error })
  }

  evict(): void {
    const trouble = `${this.origin.addr} does not read its replies, and client-buffer-budget is used up`
    this.close({ reason: 'slow-client', trouble })
    this.client.destroy()
  }

  close(ending: Ending): void {
    if (this.isClosed) return
    this.isClosed = true
    this.ending = ending.reason
    if (ending.reason !== 'client') this.abandonCalls(false)
    this.legs.dropAll()
    this.client.cork?.()
    this.notices.sending()
    this.output.sendTo(this.client)
    this.router.subscriptions.clear()
    this.flow.end()
    this.shards.gatherLimiter.end(this)
    this.onClose()
    endClient(this.shards.host, this.client, this.origin, ending, this.gate)
  }
}
