/**
 * The proxy's backend for a cluster (docs/internals/shards.md). It keeps the slot map up to date from the
 * nodes' views, and gives each client a `Dispatcher`.
 */
import type { ConfigStore } from '../../../shared/config/store.ts'
import type { Incoming } from '../../../shared/ports/network.ts'
import type { ShardProxy } from '../../../shared/replication/briefing.ts'
import type { Growth } from '../../../shared/resp/proxy-growth.ts'
import type { ClusterView } from '../../../shared/resp/proxy-shards.ts'
import { type Address, addressesOf } from '../../config/directives.ts'
import type { Backend, Host } from '../backend.ts'
import type { Departed } from '../departed.ts'
import type { Estate } from '../estate.ts'
import type { ClientOrigin } from '../hub.ts'
import { Membership } from '../membership.ts'
import { Census } from './census.ts'
import { Dispatcher } from './dispatcher.ts'
import { GatherLimiter } from './gather-limiter.ts'
import type { Shards } from './legs.ts'
import { NodePoller } from './node-poller.ts'
import { Routes } from './routes.ts'
import { Scripts } from './scripts.ts'
import { type ClusterShard, SlotMap } from './slot-map.ts'

const NOT_FORMED = 'the nodes have no slots; "holdfast cluster create" forms a cluster'
const FULL_COVERAGE =
  "The nodes have 'cluster-require-full-coverage yes', so one shard that is down stops the clients of all"

/** These come from the directives, or from the deployment that has grown to the cluster. */
type Terms = Pick<Growth, 'deployment' | 'nodes' | 'order' | 'spansShards'>

export function termsOf(store: ConfigStore): Terms {
  return {
    deployment: store.text('deployment-id'),
    nodes: addressesOf(store, 'shards'),
    order: store.text('pipeline-order') as Terms['order'],
    spansShards: store.bool('cross-shard-writes'),
  }
}

export class Cluster implements Backend, Shards {
  readonly host: Host
  readonly map: SlotMap
  readonly census: Census
  readonly gatherLimiter: GatherLimiter
  readonly routes: Routes = new Routes()
  readonly scripts: Scripts = new Scripts()
  readonly sessions: Set<Dispatcher> = new Set()
  readonly lacksTrunks = false
  readonly spansShards: boolean
  readonly order: Shards['order']
  view: ClusterView | null = null
  connected = 0
  seeds: readonly Address[]
  private readonly membership: Membership
  private readonly poller: NodePoller
  private lastId: number
  private turn = 0
  private isUpdateDue = false
  /** Whether all nodes on the proxy's own host were drained when they last reported. Then so is the proxy. */
  private isDrained = false
  /** Whether the proxy has at some time been logged in to the primaries of all shards that were up. */
  private hasReached = false

  constructor(store: ConfigStore, host: Host, terms: Terms) {
    const membership = new Membership(store, terms.deployment)
    this.host = host
    this.map = new SlotMap(host)
    this.census = new Census(host.ports.timers, () => host.now())
    this.gatherLimiter = new GatherLimiter(host.budget)
    this.seeds = terms.nodes
    this.spansShards = terms.spansShards
    this.order = terms.order
    this.membership = membership
    this.lastId = Number.parseInt(host.ports.random.hex(11), 16)
    this.poller = new NodePoller(host.ports, {
      routes: this.routes,
      census: this.census,
      now: () => host.now(),
      details: laddr =>
        JSON.stringify({
          ...host.details(),
          ...membership.ownAddress(laddr),
          url: membership.url(laddr),
          state: host.report(this),
          isDrained: this.isDrained,
          requests: host.stats.requests,
          orderWaits: host.stats.orderWaits,
          subscribers: this.census.subscribers.size,
          borrowsLogin: store.text('logins-from') !== '',
        } satisfies ShardProxy),
      objection: ({ deployment }) =>
        membership.id === '' || deployment === '' || deployment === membership.id
          ? null
          : `it belongs to the deployment ${deployment}`,
      heard: () => this.updateSoon(),
    })
  }

  get deploymentId(): string {
    return this.membership.id
  }

  get isKnown(): boolean {
    return this.view !== null && this.routes.isKnown
  }

  get waiting(): ReadonlySet<Dispatcher> {
    const isAnyWaiting = !this.isKnown || this.map.shards.values().some(({ waiting }) => waiting.size > 0)
    return new Set(isAnyWaiting ? this.sessions.values().filter(({ isWaiting }) => isWaiting) : [])
  }

  get departures(): Departed[] {
    return [...this.map.shards.values()].map(({ departed }) => departed)
  }

  get unreadiness(): string | null {
    const { problem } = this.poller
    if (this.isDrained) return 'drained'
    if (this.view === null && this.poller.reports().length > 0) return NOT_FORMED
    if (!this.isKnown) return problem || 'no node has named the shards'
    if (!this.hasReached) return 'it has not logged in to the primaries of the shards yet; see its log'
    return this.map.owners.every(({ isLost }) => isLost) ? 'the shards are out of reach' : null
  }

  /** Picks a shard in turn, a healthy one if possible, for a request that any shard can answer. */
  anyShard(): ClusterShard {
    const { owners } = this.map
    const answering = owners.filter(({ isConfirmed }) => isConfirmed)
    const healthy = answering.filter(({ isHealthy }) => isHealthy)
    const choice = healthy.length > 0 ? healthy : answering.length > 0 ? answering : owners
    return choice[this.turn++ % choice.length]!
  }

  accept(client: Incoming, origin: ClientOrigin): Dispatcher {
    const dispatcher = this.add(client, origin, ++this.lastId)
    client.open(dispatcher)
    return dispatcher
  }

  /** See `Heir`. */
  inherit(client: Incoming, origin: ClientOrigin, estate: Estate, marks: Map<string, string>): Dispatcher {
    const dispatcher = this.add(client, origin, estate.state.holdings.clientId || ++this.lastId)
    dispatcher.inherit(estate, marks)
    return dispatcher
  }

  private add(client: Incoming, origin: ClientOrigin, id: number): Dispatcher {
    const dispatcher = new Dispatcher(this, client, origin, id, () => void this.sessions.delete(dispatcher))
    this.sessions.add(dispatcher)
    return dispatcher
  }

  /** It has never had a client. */
  close(): void {
    this.poller.follow([])
    this.seeds = []
    for (const { trunks } of this.map.shards.values()) trunks.close()
  }

  reportChange(): void {
    this.poller.askAll()
  }

  tick(now: number, holdMs: number, isReview: boolean): void {
    const { map, poller } = this
    // Every node in the directive `shards` may have been replaced since it was written, so until one answers
    // we also try the nodes that `logins-from` lists.
    if (this.view === null) poller.follow([...this.seeds, ...(this.host.ports.logins().nodes ?? [])])
    poller.tick(!this.isKnown || map.owners.some(({ parked }) => parked.size > 0))
    for (const shard of map.shards.values()) {
      if (!shard.isDown || this.connected === 0) shard.upAt = now
      shard.noteService(now)
      if (isReview) shard.review(now, holdMs, shard.isLost || this.connected === 0)
      else shard.tick(now, holdMs)
    }
    this.census.tick()
    this.gatherLimiter.tick(isReview)
    if (isReview) for (const dispatcher of this.sessions) dispatcher.review(holdMs)
  }

  /**
   * All nodes report a change at about the same time, so the map is rebuilt once for all reports of a round.
   */
  private updateSoon(): void {
    if (!this.isUpdateDue) this.host.ports.timers.soon(() => this.update())
    this.isUpdateDue = true
  }

  private update(): void {
    const { map } = this
    const { version } = map
    const all = this.poller.reports()
    const reports = map.select(all)
    const { host } = this.membership.ownAddress('')
    const neighbours = all.filter(({ view }) => host !== '' && view.hosts.includes(host))
    if (neighbours.length > 0) this.isDrained = neighbours.every(({ view }) => view.isDrained)
    this.isUpdateDue = false
    this.connected = new Set(reports.map(({ view }) => view.id)).size
    if (reports.length === 0) return
    const gone = map.update(reports)
    if (reports[0]!.view.requiresFullCoverage && !this.view?.requiresFullCoverage)
      this.host.warn(FULL_COVERAGE)
    this.view = reports[0]!.view
    const up = map.owners.filter(({ isConfirmed, isDown }) => isConfirmed || !isDown)
    this.hasReached ||= up.length > 0 && up.every(({ isConfirmed }) => isConfirmed)
    this.poller.follow([...this.seeds, ...map.addresses])
    this.census.tick()
    for (const dispatcher of this.sessions) dispatcher.remap(map.version !== version)
    for (const { trunks } of gone) trunks.close()
  }
}
