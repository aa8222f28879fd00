/**
 * Pub/sub on the bus. A message that is published at the primary of its slot (slot 0 for a plain channel) is
 * *kept*: it is in that shard's log, from which the subscribers of proxies get it. That of a proxy's script
 * or transaction at another shard is *relayed* into that log (`outbox.ts`). Any other message *crosses*: it
 * reaches them only by the bus, without acknowledgement. So a subscriber survives a failure only if no
 * message of its slots has crossed since it subscribed. Clients of other nodes get all by the bus.
 */
import { SLOT_COUNT, slotOfName } from '../../../shared/bytes/key-slot.ts'
import { copyOf, latin1 } from '../../../shared/bytes/text.ts'
import type { MessageKind } from '../../../shared/client/client.ts'
import type { ClusterMessages, Published } from '../../engine/above.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Server } from '../../engine/server.ts'
import type { Publication } from '../bus/packet.ts'
import type { Cluster } from '../cluster.ts'
import { type Crossing, type GossipNode, NEVER } from '../core/state.ts'
import type { RemoteAudience } from '../routing/remote-audience.ts'
import type { SlotStats } from '../routing/slot-stats.ts'
import { CommitQueue } from './commit-queue.ts'
import { Inbox } from './inbox.ts'
import { watchLinks } from './lost-messages.ts'
import { Outbox } from './outbox.ts'

type Outgoing = Omit<Publication, 'header'>

export class BusMessages implements ClusterMessages {
  /** For each slot, when one of its messages last crossed, or it left this shard; monotonic µs. */
  readonly doubtedUs: Float64Array = new Float64Array(SLOT_COUNT).fill(NEVER)
  /** When this shard last had a message for the subscribers at another. */
  private crossedUs = NEVER
  /** The same when `ledIn` last changed; see `Crossing`. */
  private inheritedUs = NEVER
  private ledIn = ''
  private readonly ours = new Uint8Array(SLOT_COUNT)
  readonly outbox: Outbox
  readonly inbox: Inbox
  private readonly uncommitted: CommitQueue
  private readonly hasLinkChanged: () => boolean
  private readonly engine: Engine
  private readonly server: Server
  private readonly cluster: Cluster
  private readonly stats: SlotStats
  private readonly audience: RemoteAudience

  constructor(engine: Engine, cluster: Cluster, stats: SlotStats, audience: RemoteAudience) {
    this.audience = audience
    this.engine = engine
    this.server = engine.server
    this.cluster = cluster
    this.stats = stats
    this.outbox = new Outbox(engine, cluster)
    this.inbox = new Inbox(engine, cluster, () => this.missed(0))
    this.uncommitted = new CommitQueue(engine)
    this.hasLinkChanged = watchLinks(cluster)
    cluster.topology.onChange.push(() => this.noteLeftSlots())
  }

  private get nowUs(): number {
    return this.server.parts.clock.monotonicUs()
  }

  private get historyId(): string {
    return this.engine.proxyLinks.reign.historyId()
  }

  remoteAudience(): RemoteAudience | null {
    const { topology } = this.cluster
    return topology.owner(0) === topology.myself ? null : this.audience
  }

  // Sending -------------------------------------------------------------------------------------------------

  relay(channel: Uint8Array, message: Uint8Array): boolean {
    return this.outbox.add(channel, message)
  }

  send({ channel, kind, isSharded, message, routed, waits }: Published): void {
    const { topology } = this.cluster
    if (isSharded) this.stats.published(channel, message)
    const home = isSharded ? topology.myself : topology.owner(0)
    const isHome = home === topology.myself
    // Without an owner of slot 0, or from a script at another shard, it reaches subscribers only by the bus.
    const isDirect = routed === 'alone' ? home !== null : routed === 'nested' && isHome
    const type = isSharded ? 'publishshard' : 'publish'
    const purpose = kind === 'relayed' ? kind : isDirect ? 'direct' : 'plain'
    const publication: Outgoing = { type, purpose, isKept: kind === 'numbered' && isHome, channel, message }
    if (!publication.isKept && kind !== 'relayed') this.noteCrossing(publication, true)
    if (routed === null || (!waits && this.uncommitted.isEmpty)) return this.cluster.publish(publication)
    const later = { ...publication, channel: copy(channel), message: copy(message) }
    this.uncommitted.add(() => this.cluster.publish(later))
  }

  applied(isSharded: boolean): void {
    if (!isSharded && !this.cluster.topology.staysInOurShard(0)) this.crossedUs = this.nowUs
  }

  crossing(): Crossing {
    const { nowUs } = this
    this.reviewLead()
    const ageOf = (us: number): number => Math.floor((nowUs - us) / 1000)
    return { ledIn: this.ledIn, ageMs: ageOf(this.crossedUs), inheritedAgeMs: ageOf(this.inheritedUs) }
  }

  private reviewLead(): void {
    const ledIn = this.server.authority.leads ? this.historyId : ''
    if (ledIn !== this.ledIn) this.inheritedUs = this.crossedUs
    this.ledIn = ledIn
  }

  // Receiving -----------------------------------------------------------------------------------------------

  /** Notes a message from the bus, and returns what it is to the subscribers of proxies. */
  hear(publication: Publication, sender: GossipNode): MessageKind {
    if (publication.purpose === 'relayed') return 'relayed'
    const { hasSyncSet, state } = this.cluster
    const isOfOurShard = sender.shardId === state.myself.shardId
    // A new node has no subscribers of proxies, and may be about to join the shard that has kept the message.
    const isNew = state.myself.isPrimary && state.myself.slotCount === 0
    if (!publication.isKept || (!isOfOurShard && !isNew)) this.noteCrossing(publication, isOfOurShard)
    // Without a sync set, a promoted replica may lack it.
    else if (isOfOurShard && (hasSyncSet || !state.myself.isPrimary)) return 'kept'
    return publication.purpose === 'direct' ? 'stray' : 'plain'
  }

  private noteCrossing({ channel, type }: Outgoing, isOfOurShard: boolean): void {
    const { nowUs } = this
    this.reviewLead()
    this.doubtedUs[type === 'publish' ? 0 : slotOfName(latin1(channel))] = nowUs
    if (isOfOurShard && type === 'publish') this.crossedUs = nowUs
  }

  /** A subscriber that was away meanwhile has not been told, and the slot may come back. */
  private noteLeftSlots(): void {
    const { topology } = this.cluster
    const { nowUs, ours } = this
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      if (topology.owner(slot) === null) continue
      const isOurs = topology.staysInOurShard(slot)
      if (ours[slot] === 1 && !isOurs) this.doubtedUs[slot] = nowUs
      ours[slot] = Number(isOurs)
    }
  }

  /** Another primary says that a message of its shard, so long ago, may not have reached this node. */
  missed(ageMs: number): void {
    this.doubtedUs[0] = Math.max(this.doubtedUs[0]!, this.nowUs - 1000 * ageMs)
    for (const { link } of this.server.clients.byId.values()) link?.feed.checkBus()
  }

  cron(): void {
    const { state } = this.cluster
    this.uncommitted.release()
    this.outbox.cron()
    this.inbox.cron()
    // Redis and Valkey would not say that a message has crossed.
    if (state.voters().some(({ claim }) => claim !== null && claim.wallMs === undefined))
      this.doubtedUs[0] = this.nowUs
    if (!this.hasLinkChanged()) return
    const { clients, confirmation } = this.server
    for (const client of clients.byId.values()) {
      const { link } = client
      if (link === null || link.isMirror || client.subscriptions() === 0) continue
      if (confirmation.commit.rule?.applies(client)) link.feed.checkBus()
      else link.feed.break('another primary may have failed with a message that no replica has')
    }
  }
}

function copy(bytes: Uint8Array): Uint8Array {
  return copyOf(bytes, 0, bytes.length)
}
