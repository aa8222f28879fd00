/**
 * One client's connection before shards: reads its requests as far as they can be routed, sends its replies,
 * and ends it when one of its legs ends.
 */
import type { Accepted, ConnectionEvents } from '../../../shared/ports/network.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { invalidatedKeys, messageOf } from '../../../shared/tracking/messages.ts'
import type { Guest } from '../backend.ts'
import { ClientState } from '../client-state.ts'
import { type Ending, endClient, type Identity } from '../hub.ts'
import { INVALIDATE_ALL } from '../session.ts'
import type { CloseReason } from '../stats.ts'
import { type Call, THIS_SHARD } from './call.ts'
import type { Conversation } from './errand.ts'
import { HELD_MAX } from './gathered.ts'
import { Input } from './input.ts'
import type { Leg, LegEvents } from './leg.ts'
import { Legs, type Shards } from './legs.ts'
import { Output, PUSH } from './output.ts'
import { requestMax, tooLarge } from './sizes.ts'
import { Traffic } from './traffic.ts'
import { Valve } from './valve.ts'

const HOARDS = 'its replies cannot be passed on as they arrive, and do not fit into client-buffer-budget'
const BROKEN = 'a shard has refused its part of a large reply that had already begun'
const STRANGER_BYTES_MAX = 1 << 20
/** The longest pause between tries. */
const REST_MAX_MS = 64

export class Dispatcher implements ConnectionEvents, Conversation, Guest, LegEvents {
  readonly shards: Shards
  readonly state: ClientState
  readonly legs: Legs
  readonly input: Input = new Input()
  readonly output: Output
  readonly flow: Valve
  caching: Args | null = null
  private readonly traffic: Traffic
  private readonly client: Accepted
  private readonly identity: Identity
  private readonly onClose: () => void
  /** Set when no more requests are read. */
  private ending: CloseReason | null = null
  private isClosed = false
  private isFlushDue = false
  /** The redirects since a request was last taken, the last in this second, and for how long they go on. */
  private redirects = 0
  private redirect = ''
  private stuckS = 0
  private isResting = false
  private idleS = 0
  private endedS = 0

  constructor(shards: Shards, client: Accepted, identity: Identity, clientId: number, onClose: () => void) {
    this.shards = shards
    this.client = client
    this.identity = identity
    this.onClose = onClose
    this.output = new Output(shards.host.budget)
    this.state = new ClientState(() => shards.host.now())
    this.legs = new Legs(shards, identity, clientId, this.state, this)
    this.traffic = new Traffic(this)
    this.flow = new Valve(this, client, shards.host.budget)
  }

  get isLoggedIn(): boolean {
    if (!this.shards.view!.needsLogin || this.state.hasLogin) return true
    return Object.values(this.identity.names).some(names => names.length > 0)
  }

  get isBusy(): boolean {
    return this.traffic.isBusy
  }

  get queuedBytes(): number {
    return this.traffic.transaction.bytes
  }

  get bufferedBytes(): number {
    return this.legs.all().reduce((sum, { session }) => sum + session.bufferedBytes, this.flow.counted)
  }

  get isWaiting(): boolean {
    return !this.shards.isKnown || this.legs.all().some(({ calls, isLive }) => calls.length > 0 && !isLive)
  }

  get isStalled(): boolean {
    return this.flow.isClosed || this.legs.all().some(({ calls, shard }) => calls.length > 0 && !shard.isWell)
  }

  get willAnswer(): boolean {
    return this.legs.inFlight > 0 && this.legs.all().some(({ session }) => session.willAnswer)
  }

  // The flow of bytes ---------------------------------------------------------------------------------------

  data(chunk: Uint8Array, n: number): void {
    if (this.ending !== null) return
    const { stats } = this.shards.host
    const { requests } = stats
    this.idleS = 0
    this.input.feed(chunk, n)
    this.pump()
    if (this.isClosed) return
    this.flow.received(stats.requests > requests)
    if (this.input.bytes > 0 || this.output.bytes.length > 0 || this.input.isBad) this.flushSoon()
  }

  private pump(): void {
    const { input, shards, traffic } = this
    if (shards.isKnown) {
      input.parser.maxBulk = shards.view!.bulkMax
      while (!this.isResting && traffic.resume() && !this.isClosed && !this.flow.isClosed && input.hasMore) {
        input.parser.authenticated = this.isLoggedIn
        const args = input.peek()
        if (args === null || !traffic.take(args)) break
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

  flush(): void {
    const { flow, input, output } = this
    this.isFlushDue = false
    if (!this.isClosed && !flow.isClosed) output.gathered.passOn()
    if (!this.isClosed) this.pump()
    if (this.isClosed) return
    const wasClosed = flow.isClosed
    output.sendTo(this.client)
    flow.adjust()
    if ((wasClosed || output.gathered.isReady) && !flow.isClosed) this.flushSoon()
    this.legs.review()
    if (this.exceedsLimit) this.close({ reason: 'server', trouble: '' })
    else if (input.arrivingBytes > requestMax(this.shards.host.budget)) this.refused(tooLarge('request'))
    else if (this.hoards) this.close({ reason: 'slow-client', trouble: HOARDS })
    else if (output.gathered.isBroken) this.close({ reason: 'state', trouble: BROKEN })
    else if (input.isBad && !this.isBusy)
      this.close({ reason: 'server', trouble: '', error: `ERR ${input.parser.error}` })
    else if (this.ending !== null) this.finish()
  }

  /** Before a redirected request goes on, the replies to all later ones have to be read. */
  private get hoards(): boolean {
    const { gathered, heldBytes, queue } = this.output
    if (gathered.exceedsBudget(this.legs)) return true
    return heldBytes > HELD_MAX && queue[0]!.withdrawn !== null && this.shards.host.budget.isUsedUp
  }

  /** `client-query-buffer-limit`. */
  private get exceedsLimit(): boolean {
    const bytes = this.input.bytes + this.queuedBytes
    if (bytes === 0 || !this.shards.isKnown) return false
    return bytes > (this.isLoggedIn ? this.shards.view!.inputMax : STRANGER_BYTES_MAX)
  }

  // What its legs tell --------------------------------------------------------------------------------------

  replied(call: Call, buf: Uint8Array, from: number, to: number): void {
    if (call.isAnswered) this.legs.landed(call)
    if (call.isShown) this.output.add(call, buf, from, to)
    else this.output.gather(call, buf, from, to)
    if (!call.isAnswered) return
    call.onAnswer?.()
    // The shard may have given the key away since, and would never report a change of it.
    if (this.legs.mustSettle) this.invalidate()
  }

  private invalidate(): void {
    if (this.state.isTracking && this.state.isResp3)
      this.output.push(INVALIDATE_ALL, 0, INVALIDATE_ALL.length)
  }

  pushed(buf: Uint8Array, from: number, to: number): void {
    const keys = this.state.isResp3 || buf[from] !== PUSH ? null : invalidatedKeys(buf.subarray(from, to))
    if (keys === null) return this.output.push(buf, from, to)
    const message = messageOf(keys)
    if (this.traffic.subscriptions.leg !== null) this.output.push(message, 0, message.length)
  }

  bound(): void {
    if (this.state.isBound) return
    this.state.isBound = true
    for (const shard of this.shards.map.owners) this.legs.at(shard)
  }

  withdrawn(calls: readonly Call[], redirect: string): void {
    const [first] = calls
    const [kind, slot, shardId] = redirect.split(' ')
    for (const call of calls) this.legs.landed(call)
    if (first !== undefined && first.slot !== THIS_SHARD && (kind === 'MOVED' || kind === 'ASK')) {
      first.slot = Number(slot)
      first.askAt = kind === 'ASK' ? shardId! : ''
      first.isOrdered ||= kind === 'ASK'
    }
    this.traffic.withdrawn()
    this.flushSoon()
    if (redirect === '') return
    this.shards.host.stats.redirects++
    this.redirect = redirect
    // The nodes tell the proxy of a change themselves, but not before they act on it.
    if (++this.redirects > 1) this.rest(this.redirects - 1)
  }

  rest(tries: number): void {
    if (this.isResting) return
    this.isResting = true
    this.shards.host.ports.timers.after(Math.min(REST_MAX_MS, 2 ** (tries - 1)), () => {
      this.isResting = false
      this.flushSoon()
    })
  }

  left(leg: Leg, ending: Ending): void {
    const { legs, output } = this
    if (ending.reason === 'drain' && leg.calls.length === 0) {
      // Its request did not have to wait, so the next ones still run.
      legs.drop(leg)
      return this.flushSoon()
    }
    // The client takes an error for the reply to its first request without one, which must not have run.
    const isAlone = legs.all().every(({ calls, session }) => calls.length === 0 || session.phase === 'closed')
    const isFirst = isAlone && output.heldBytes === 0 && !output.isTorn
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

  isFull(leg: Leg): boolean {
    const { gathered, heldBytes, queue } = this.output
    if (this.flow.isClosed || gathered.holdsBack(leg)) return true
    if (heldBytes <= HELD_MAX) return false
    const head = queue[0]!
    return leg.calls.length === 0 || (head.isShown && head.withdrawn === null && !leg.calls.includes(head))
  }

  // What its cluster tells ----------------------------------------------------------------------------------

  /** A view of the cluster has changed. */
  remap(haveSlotsMoved: boolean): void {
    const { legs, shards, state } = this
    if (haveSlotsMoved && !state.isMovable)
      return this.close({ reason: 'state', trouble: 'slots have moved, and it tracks with REDIRECT' })
    legs.mustSettle ||= haveSlotsMoved
    if (haveSlotsMoved) this.traffic.transaction.remap()
    legs.rescue()
    const gap = haveSlotsMoved ? this.traffic.subscriptions.gap : null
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

  /** Its shard has no slots left. If it alone has the login, another has to get that first. */
  private retire(leg: Leg): void {
    const { legs, shards, state } = this
    const isHeir = (each: Leg): boolean => each.isReady && each.shard.slots.length > 0
    if (state.hasLogin && !legs.main.values().some(isHeir)) legs.at(shards.anyShard())
    else legs.drop(leg)
  }

  /** Every second. */
  review(holdMs: number): void {
    const { shards } = this
    this.flow.review()
    this.input.tidy()
    this.output.bytes.shrink()
    if (this.legs.inFlight > 0) this.legs.rescue()
    this.stuckS = (this.redirects > 1 && this.redirect !== '') || !shards.isKnown ? this.stuckS + 1 : 0
    this.idleS = this.isBusy || this.traffic.subscriptions.leg !== null ? 0 : this.idleS + 1
    const isHeld = ({ calls, isLive, session }: Leg): boolean =>
      calls.length > 0 && !isLive && !session.isArriving
    // Nobody waits for these requests any more, so they must not run much later.
    if (this.ending === 'client' && ++this.endedS > 1 && (this.legs.all().some(isHeld) || this.stuckS > 0))
      this.close({ reason: 'client', trouble: '' })
    else if (this.stuckS * 1000 >= holdMs) this.giveUp()
    else if (shards.isKnown && shards.view!.idleS > 0 && this.idleS > shards.view!.idleS)
      this.close({ reason: 'server', trouble: '' })
    this.redirect = ''
  }

  private giveUp(): void {
    const { isKnown, unreadiness } = this.shards
    const error = isKnown ? undefined : `MASTERDOWN The proxy knows no shards (${unreadiness})`
    this.close({ reason: 'hold-timeout', trouble: isKnown ? this.redirect : unreadiness!, error })
  }

  // The end -------------------------------------------------------------------------------------------------

  /** The client has closed its side. As on a server, it gets the replies that need no waiting. */
  ended(): boolean {
    this.ending = 'client'
    this.flushSoon()
    return true
  }

  drain(): void {
    this.ending ??= 'drain'
    this.flush()
  }

  private finish(): void {
    if (this.isBusy) for (const leg of this.legs.all()) leg.endWait()
    else if (!this.input.hasMore) this.close({ reason: this.ending!, trouble: '' })
  }

  readonly closed = (): void => this.close({ reason: 'client', trouble: '' })

  refused(error: string): void {
    this.close({ reason: 'refused', trouble: error, error: this.isBusy ? undefined : error })
  }

  evict(): void {
    const trouble = `${this.identity.addr} does not read its replies, and client-buffer-budget is used up`
    this.close({ reason: 'slow-client', trouble })
    this.client.destroy()
  }

  close(ending: Ending): void {
    if (this.isClosed) return
    this.isClosed = true
    this.ending = ending.reason
    this.legs.dropAll()
    this.output.sendTo(this.client)
    this.flow.end()
    this.shards.gatherings.end(this)
    this.onClose()
    endClient(this.shards.host, this.client, this.identity, ending)
  }
}
