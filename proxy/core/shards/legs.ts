/**
 * The legs of one client, which are opened at their first use, and the rule for what may be in flight on them
 * together. A client has further legs at a shard for its subscriptions, which must outlast a redirect.
 */
import { Args } from '../../../shared/resp/args.ts'
import type { ClusterView } from '../../../shared/resp/proxy-shards.ts'
import type { Host } from '../backend.ts'
import type { ClientState } from '../client-state.ts'
import type { Identity } from '../hub.ts'
import type { Notable } from '../notable.ts'
import { Call, isErrorReply, THIS_SHARD } from './call.ts'
import type { Gatherings } from './gatherings.ts'
import { Leg, type LegEvents } from './leg.ts'
import { ANY_SLOT, type Routes } from './routes.ts'
import type { Scripts } from './scripts.ts'
import type { ClusterShard, SlotMap } from './slot-map.ts'

const ASKING = Args.of('ASKING')
/** The legs with a client's subscriptions have its ID plus this, which is above all clients' IDs. */
export const SIDE_IDS: number = 2 ** 45

/** What a client needs of its cluster. */
export interface Shards {
  readonly host: Host
  readonly map: SlotMap
  readonly gatherings: Gatherings
  readonly routes: Routes
  readonly scripts: Scripts
  /** That of any node; null until `isKnown`. */
  readonly view: ClusterView | null
  readonly isKnown: boolean
  readonly unreadiness: string | null
  /** `cross-shard-writes yes`, and `pipeline-order connection`. */
  readonly spansShards: boolean
  readonly ordersConnection: boolean
  anyShard(): ClusterShard
}

export class Legs {
  readonly main: Map<ClusterShard, Leg> = new Map()
  readonly side: Map<ClusterShard, Leg> = new Map()
  readonly mirrors: Map<ClusterShard, Leg> = new Map()
  /** Those that do not read from their servers. */
  readonly stopped: Set<Leg> = new Set()
  inFlight = 0
  /** Those in flight were routed by an older map, or some between them have been withdrawn. */
  mustSettle = false
  private ordered = 0
  /** The main leg that got the last request. */
  private last: Leg | null = null
  private readonly shards: Shards
  private readonly identity: Identity
  private readonly clientId: number
  private readonly state: ClientState
  private readonly events: LegEvents

  constructor(shards: Shards, identity: Identity, clientId: number, state: ClientState, events: LegEvents) {
    this.shards = shards
    this.identity = identity
    this.clientId = clientId
    this.state = state
    this.events = events
  }

  all(): Leg[] {
    return [...this.main.values(), ...this.side.values(), ...this.mirrors.values()]
  }

  at(shard: ClusterShard): Leg {
    if (this.last?.shard === shard) return this.last
    return (this.last = this.main.get(shard) ?? this.open(shard, this.main))
  }

  beside(shard: ClusterShard): Leg {
    return this.side.get(shard) ?? this.open(shard, this.side)
  }

  mirror(shard: ClusterShard): Leg {
    return this.mirrors.get(shard) ?? this.open(shard, this.mirrors)
  }

  private open(shard: ClusterShard, legs: Map<ClusterShard, Leg>): Leg {
    const isMain = legs === this.main
    const isMirror = legs === this.mirrors
    const id = isMirror ? 0 : this.clientId + (isMain ? 0 : SIDE_IDS)
    const leg = new Leg(shard, this.identity, id, isMirror, this.events)
    leg.session.state.inherit(this.state, isMain)
    legs.set(shard, leg)
    shard.begin(leg.session)
    return leg
  }

  /** For a request that any shard can answer: one that the client uses anyway, unless that is down. */
  home(): Leg {
    const { last } = this
    if (last !== null && last.shard.slots.length > 0 && (last.calls.length > 0 || last.isReady)) return last
    const live = this.main.values().find(({ isReady, shard }) => isReady && shard.slots.length > 0)
    return this.at(live?.shard ?? this.shards.anyShard())
  }

  /** The shard of a slot. If it has none, any shard will say so. */
  ownerOf(slot: number): ClusterShard {
    return this.shards.map.owner(slot) ?? this.home().shard
  }

  legFor({ askAt, slot }: Pick<Call, 'askAt' | 'slot'>): Leg {
    const asked = askAt === '' ? undefined : this.shards.map.shards.get(askAt)
    return asked === undefined && slot < 0 ? this.home() : this.at(asked ?? this.ownerOf(slot))
  }

  /** Whether a further request may go to that leg now. */
  admits(leg: Leg, isOrdered: boolean): boolean {
    if ((this.mustSettle && this.inFlight > 0) || leg.isPaused || leg.isEnding) return false
    return leg.calls.length === this.inFlight || (!isOrdered && this.ordered === 0)
  }

  send(leg: Leg, request: Args, call: Call = new Call()): Call {
    if (this.inFlight === 0) this.mustSettle = false
    if (call.askAt !== '') this.send(leg, ASKING)
    call.askAt = ''
    call.withdrawn = null
    this.inFlight++
    if (call.isOrdered) this.ordered++
    leg.calls.push(call)
    leg.session.submit(request)
    return call
  }

  /** Sends a request that only changes the connection, for which a shard that is down is not waited for. */
  tell(leg: Leg, request: Args, change: Notable): Call {
    const call = this.send(leg, request)
    call.change = change
    if (!leg.isReady) this.rescue()
    return call
  }

  /** A call has its reply, or has been withdrawn. */
  landed(call: Call): void {
    this.inFlight--
    if (call.isOrdered) this.ordered--
  }

  /**
   * Loads the script whose digest is argument i, unless that leg has. It does not help if another client
   * has, because only this leg's session can load it again before it repeats a request at the next primary.
   */
  supply(leg: Leg, args: Args, i: number): void {
    const script = this.shards.scripts.find(args, i)
    if (script === undefined || leg.supplied?.get(script) === script.repeats) return
    const supplied = (leg.supplied ??= new WeakMap()).set(script, script.repeats)
    const carrier = leg.session.isInMulti ? this.beside(leg.shard) : leg
    const call = this.send(carrier, Args.of('PROXY', 'SCRIPT', script.source))
    call.onAnswer = () => isErrorReply(call.reply) && supplied.delete(script)
    leg.session.state.keepScript(script.source)
  }

  /** Lets those read on that have stopped for the client. */
  review(): void {
    if (this.stopped.size === 0) return
    for (const leg of this.stopped) if (leg.review()) this.stopped.delete(leg)
  }

  /** Takes back what waits for a shard that is down, if another could serve it or it can be spared. */
  rescue(): void {
    const { map } = this.shards
    for (const { calls, isLive, isReady, session, shard } of this.all()) {
      const isMisplaced = ({ slot }: Call): boolean => {
        if (slot === THIS_SHARD) return shard.slots.length === 0
        if (slot !== ANY_SLOT) return (map.owner(slot) ?? shard) !== shard
        return !shard.isWell && map.owners.some(({ isWell }) => isWell)
      }
      if (isReady || calls.length === 0) continue
      const changes = calls.flatMap(({ change }) => change ?? [])
      if (calls.every(({ change, patienceMs }) => change || shard.isAbsentFor(patienceMs))) session.abandon()
      else if (!isLive && calls.some(isMisplaced)) session.withdraw()
      if (calls.length === 0) for (const change of changes) session.adopt(change)
    }
  }

  drop(leg: Leg): void {
    for (const legs of [this.main, this.side, this.mirrors])
      if (legs.get(leg.shard) === leg) legs.delete(leg.shard)
    if (leg === this.last) this.last = null
    this.stopped.delete(leg)
    for (const call of leg.calls.splice(0)) this.landed(call)
    leg.close()
  }

  dropAll(): void {
    for (const leg of this.all()) this.drop(leg)
  }
}
