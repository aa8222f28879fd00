/**
 * The legs of one client, each opened at its first use, and the rule for which calls may be in flight
 * together. A client can have three kinds of leg at a shard:
 * - The *main* leg carries its ordinary requests.
 * - The *side* leg carries its subscriptions. A redirect ends the main leg's connection, and would end them
 *   too.
 * - The *mirror* receives the shard's keyspace notifications (`subscriptions.ts`).
 */
import { Args } from '../../../shared/resp/args.ts'
import { type ClusterView, SIDE_IDS } from '../../../shared/resp/proxy-shards.ts'
import type { Host } from '../backend.ts'
import type { ClientState } from '../client-state.ts'
import type { ClientOrigin } from '../hub.ts'
import type { Notable } from '../notable.ts'
import { Call, isErrorReply, THIS_SHARD } from './call.ts'
import type { Census } from './census.ts'
import type { GatherLimiter } from './gather-limiter.ts'
import { Leg, type LegEvents } from './leg.ts'
import { ANY_SLOT, type Routes } from './routes.ts'
import type { Scripts } from './scripts.ts'
import type { ClusterShard, SlotMap } from './slot-map.ts'

const ASKING = Args.of('ASKING')

/** What a client needs of its cluster. */
export interface Shards {
  readonly host: Host
  readonly map: SlotMap
  readonly census: Census
  readonly gatherLimiter: GatherLimiter
  readonly routes: Routes
  readonly scripts: Scripts
  /** The view of one of the nodes, for the settings in it. It may be null until `isKnown`. */
  readonly view: ClusterView | null
  readonly isKnown: boolean
  readonly unreadiness: string | null
  /** `cross-shard-writes yes`, and `pipeline-order`. */
  readonly spansShards: boolean
  readonly order: 'connection' | 'release' | 'slot'
  anyShard(): ClusterShard
}

export class Legs {
  readonly main: Map<ClusterShard, Leg> = new Map()
  readonly side: Map<ClusterShard, Leg> = new Map()
  readonly mirrors: Map<ClusterShard, Leg> = new Map()
  /** The legs that have stopped reading from their servers, because of backpressure. */
  readonly stopped: Set<Leg> = new Set()
  readonly clientId: number
  inFlight = 0
  /**
   * Set when slots have moved or calls were withdrawn. Nothing more is sent until all calls in flight have
   * completed. Otherwise a later request for a slot could reach its new shard while an earlier one is still
   * at the old shard, and overtake it.
   */
  needsBarrier = false
  /** How many of the calls in flight have `isOrdered` set. */
  private ordered = 0
  /** The main leg that got the last request. */
  private last: Leg | null = null
  private readonly shards: Shards
  private readonly origin: ClientOrigin
  private readonly state: ClientState
  private readonly events: LegEvents

  constructor(shards: Shards, origin: ClientOrigin, clientId: number, state: ClientState, events: LegEvents) {
    this.shards = shards
    this.origin = origin
    this.clientId = clientId
    this.state = state
    this.events = events
  }

  all(): Leg[] {
    return [...this.main.values(), ...this.side.values(), ...this.mirrors.values()]
  }

  /** The main leg at a shard. */
  at(shard: ClusterShard): Leg {
    if (this.last?.shard === shard) return this.last
    return (this.last = this.main.get(shard) ?? this.open(shard, this.main))
  }

  /** A leg at that shard that answers a request at once, instead of queueing it in a transaction. */
  outsideMulti(shard: ClusterShard): Leg {
    return this.main.get(shard)?.session.isInMulti ? this.sideAt(shard) : this.at(shard)
  }

  sideAt(shard: ClusterShard): Leg {
    return this.side.get(shard) ?? this.open(shard, this.side)
  }

  mirror(shard: ClusterShard): Leg {
    return this.mirrors.get(shard) ?? this.open(shard, this.mirrors)
  }

  private open(shard: ClusterShard, legs: Map<ClusterShard, Leg>): Leg {
    const isMain = legs === this.main
    const isMirror = legs === this.mirrors
    const id = isMirror ? 0 : this.clientId + (isMain ? 0 : SIDE_IDS)
    const leg = new Leg(shard, this.origin, id, isMirror, this.events)
    leg.session.state.inherit(this.state, isMain)
    legs.set(shard, leg)
    shard.begin(leg.session)
    return leg
  }

  /**
   * A leg for a request that any shard can answer. It prefers one that is already open, unless that is down.
   */
  anyLeg(): Leg {
    const { last } = this
    if (last !== null && last.shard.slots.length > 0 && (last.calls.length > 0 || last.isReady)) return last
    const live = this.main.values().find(({ isReady, shard }) => isReady && shard.slots.length > 0)
    return this.at(live?.shard ?? this.shards.anyShard())
  }

  /** The shard that owns a slot. For an unassigned slot it is any shard, which then reports the error. */
  ownerOf(slot: number): ClusterShard {
    return this.shards.map.owner(slot) ?? this.anyLeg().shard
  }

  legFor({ askAt, slot }: Pick<Call, 'askAt' | 'slot'>): Leg {
    const asked = askAt === '' ? undefined : this.shards.map.shards.get(askAt)
    return asked === undefined && slot < 0 ? this.anyLeg() : this.at(asked ?? this.ownerOf(slot))
  }

  /**
   * Whether another call may go to this leg now: if all calls in flight are on the same leg, which keeps
   * their order, or if it need not wait for others and none of them is ordered.
   */
  admits(leg: Leg, { isOrdered, isRelease }: Pick<Call, 'isOrdered' | 'isRelease'>): boolean {
    if ((this.needsBarrier && this.inFlight > 0) || leg.isPaused || leg.isEnding) return false
    return leg.calls.length === this.inFlight || (!isOrdered && !isRelease && this.ordered === 0)
  }

  /** For a call that is not admitted. */
  waitsOnlyForOrder(leg: Leg): boolean {
    return !this.needsBarrier && !leg.isPaused && !leg.isEnding
  }

  send(leg: Leg, request: Args, call: Call = new Call()): Call {
    if (this.inFlight === 0) this.needsBarrier = false
    if (call.askAt !== '') this.send(leg, ASKING)
    call.askAt = ''
    call.withdrawn = null
    this.inFlight++
    if (call.isOrdered) this.ordered++
    leg.calls.push(call)
    leg.session.submit(request)
    return call
  }

  /**
   * Sends a request that only changes the state of the connection. It does not wait for a shard that is down.
   */
  sendChange(leg: Leg, request: Args, change: Notable): Call {
    const call = this.send(leg, request)
    call.change = change
    if (!leg.isReady) this.reroute()
    return call
  }

  /** A call has its reply, or has been withdrawn. */
  completed(call: Call): void {
    this.inFlight--
    if (call.isOrdered) this.ordered--
  }

  /**
   * Loads the script whose SHA-1 is argument i, unless this leg has done so. It is not enough that another
   * client has loaded it: after a failover this leg's session repeats its requests at the new primary, and
   * can load only the scripts that it knows before it does. Inside MULTI the request would be queued, so the
   * side leg sends it if `isInMulti`.
   */
  loadScript(leg: Leg, args: Args, i: number, isInMulti = false): void {
    const script = this.shards.scripts.find(args, i)
    if (script === undefined || leg.loadedScripts?.get(script) === script.repeats) return
    const loadedScripts = (leg.loadedScripts ??= new WeakMap()).set(script, script.repeats)
    const carrier = isInMulti ? this.sideAt(leg.shard) : leg
    const call = this.send(carrier, Args.of('PROXY', 'SCRIPT', script.source))
    call.onAnswer = () => isErrorReply(call.reply) && loadedScripts.delete(script)
    leg.session.state.keepScript(script.source)
  }

  /** Resumes the legs that backpressure has stopped, if there is room again. */
  review(): void {
    if (this.stopped.size === 0) return
    for (const leg of this.stopped) if (leg.review()) this.stopped.delete(leg)
  }

  /**
   * Takes calls back from legs whose shard is down, so that the client does not wait needlessly. A leg gives
   * its calls up if all of them can do without a reply. It withdraws them if one now belongs to another
   * shard, but only if none of them can have run.
   */
  reroute(): void {
    const { map } = this.shards
    for (const { calls, isLive, isReady, session, shard } of this.all()) {
      const isMisplaced = ({ slot }: Call): boolean => {
        if (slot === THIS_SHARD) return shard.slots.length === 0
        if (slot !== ANY_SLOT) return (map.owner(slot) ?? shard) !== shard
        return !shard.isHealthy && map.owners.some(({ isHealthy }) => isHealthy)
      }
      if (isReady || calls.length === 0) continue
      const changes = calls.flatMap(({ change }) => change ?? [])
      if (calls.every(({ change, skipAfterMs }) => change || shard.isUnavailableFor(skipAfterMs)))
        session.abandon()
      else if (!isLive && calls.some(isMisplaced)) session.withdraw()
      if (calls.length === 0) for (const change of changes) session.adopt(change)
    }
  }

  drop(leg: Leg): void {
    for (const legs of [this.main, this.side, this.mirrors])
      if (legs.get(leg.shard) === leg) legs.delete(leg.shard)
    if (leg === this.last) this.last = null
    this.stopped.delete(leg)
    for (const call of leg.calls.splice(0)) this.completed(call)
    leg.close()
  }

  dropAll(): void {
    for (const leg of this.all()) this.drop(leg)
  }
}
