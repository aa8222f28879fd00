/** The shards of a cluster behind one address (docs/internals/shards.md). Each client has a dispatcher. */
import type { ConfigStore } from '../../../shared/config/store.ts'
import type { Accepted } from '../../../shared/ports/network.ts'
import type { ShardProxy } from '../../../shared/replication/briefing.ts'
import type { ClusterView } from '../../../shared/resp/proxy-shards.ts'
import { type Address, addressesOf } from '../../config/directives.ts'
import type { Backend, Host } from '../backend.ts'
import type { Identity } from '../hub.ts'
import { Membership } from '../membership.ts'
import { Dispatcher } from './dispatcher.ts'
import { Gatherings } from './gatherings.ts'
import type { Shards } from './legs.ts'
import { Routes } from './routes.ts'
import { Scripts } from './scripts.ts'
import { type ClusterShard, SlotMap } from './slot-map.ts'
import { Watches } from './watches.ts'

const NOT_FORMED = 'the nodes have no slots; "holdfast cluster create" forms a cluster'
const FULL_COVERAGE =
  "The nodes have 'cluster-require-full-coverage yes', so one shard that is down stops the clients of all"

export class Cluster implements Backend, Shards {
  readonly host: Host
  readonly map: SlotMap
  readonly gatherings: Gatherings
  readonly routes: Routes = new Routes()
  readonly scripts: Scripts = new Scripts()
  readonly sessions: Set<Dispatcher> = new Set()
  readonly lacksTrunks = false
  readonly spansShards: boolean
  readonly ordersConnection: boolean
  view: ClusterView | null = null
  connected = 0
  private readonly seeds: readonly Address[]
  private readonly membership: Membership
  private readonly watches: Watches
  private lastId: number
  private turn = 0
  private isUpdateDue = false
  /** All nodes of its host are, by their last word. */
  private isDrained = false
  /** It has once been logged in to the primaries of all shards that were up. */
  private hasReached = false

  constructor(store: ConfigStore, host: Host) {
    const membership = new Membership(store, store.text('deployment-id'))
    this.host = host
    this.map = new SlotMap(host)
    this.gatherings = new Gatherings(host.budget)
    this.seeds = addressesOf(store, 'shards')
    this.spansShards = store.bool('cross-shard-writes')
    this.ordersConnection = store.text('pipeline-order') === 'connection'
    this.membership = membership
    this.lastId = Number.parseInt(host.ports.random.hex(11), 16)
    this.watches = new Watches(host.ports, {
      routes: this.routes,
      now: () => host.now(),
      details: laddr =>
        JSON.stringify({
          ...host.details(),
          ...membership.ownAddress(laddr),
          url: membership.url(laddr),
          state: host.report(),
          isDrained: this.isDrained,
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

  get unreadiness(): string | null {
    const { problem } = this.watches
    if (this.isDrained) return 'drained'
    if (this.view === null && this.watches.sightings().length > 0) return NOT_FORMED
    if (!this.isKnown) return problem || 'no node has named the shards'
    if (!this.hasReached) return 'it has not logged in to the primaries of the shards yet; see its log'
    return this.map.owners.every(({ isLost }) => isLost) ? 'the shards are out of reach' : null
  }

  /** For a request that any shard can answer. */
  anyShard(): ClusterShard {
    const { owners } = this.map
    const answering = owners.filter(({ isConfirmed }) => isConfirmed)
    const well = answering.filter(({ isWell }) => isWell)
    const choice = well.length > 0 ? well : answering.length > 0 ? answering : owners
    return choice[this.turn++ % choice.length]!
  }

  accept(client: Accepted, identity: Identity): void {
    const dispatcher = new Dispatcher(this, client, identity, ++this.lastId, () => {
      this.sessions.delete(dispatcher)
    })
    this.sessions.add(dispatcher)
    client.open(dispatcher)
    if (this.host.isDraining) dispatcher.drain()
  }

  reportChange(): void {
    this.watches.askAll()
  }

  tick(now: number, holdMs: number, isReview: boolean): void {
    const { map, watches } = this
    // All the nodes of `shards` may have been replaced since it was written.
    if (this.view === null) watches.follow([...this.seeds, ...(this.host.ports.logins().nodes ?? [])])
    watches.tick(!this.isKnown || map.owners.some(({ parked }) => parked.size > 0))
    for (const shard of map.shards.values()) {
      if (!shard.isDown || this.connected === 0) shard.upAt = now
      shard.noteService(now)
      if (isReview) shard.review(now, holdMs, shard.isLost || this.connected === 0)
      else shard.tick(now, holdMs)
    }
    this.gatherings.tick(isReview)
    if (isReview) for (const dispatcher of this.sessions) dispatcher.review(holdMs)
  }

  /** All nodes tell of a change within a moment. */
  private updateSoon(): void {
    if (!this.isUpdateDue) this.host.ports.timers.soon(() => this.update())
    this.isUpdateDue = true
  }

  private update(): void {
    const { map } = this
    const { version } = map
    const all = this.watches.sightings()
    const sightings = map.select(all)
    const { host } = this.membership.ownAddress('')
    const neighbours = all.filter(({ view }) => host !== '' && view.hosts.includes(host))
    if (neighbours.length > 0) this.isDrained = neighbours.every(({ view }) => view.isDrained)
    this.isUpdateDue = false
    this.connected = new Set(sightings.map(({ view }) => view.id)).size
    if (sightings.length === 0) return
    const gone = map.update(sightings)
    if (sightings[0]!.view.requiresFullCoverage && !this.view?.requiresFullCoverage)
      this.host.warn(FULL_COVERAGE)
    this.view = sightings[0]!.view
    const up = map.owners.filter(({ isConfirmed, isDown }) => isConfirmed || !isDown)
    this.hasReached ||= up.length > 0 && up.every(({ isConfirmed }) => isConfirmed)
    this.watches.follow([...this.seeds, ...map.addresses])
    for (const dispatcher of this.sessions) dispatcher.remap(map.version !== version)
    for (const { trunks } of gone) trunks.close()
  }
}
