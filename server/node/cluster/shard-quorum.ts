/**
 * Quorum writes in a shard (docs/internals/quorum.md). The sync set decides who leads and what replication
 * follows; the bus only nominates candidates, and publishes the outcome.
 *
 * A leader is *established* when its first entry is committed: it becomes the primary on the bus, with the
 * slots of the set's record. From then on it writes each change of them to that record.
 */

import { slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { failureOf } from '../../../shared/disk/attempt.ts'
import { giveUpShards } from '../../../shared/replication/remedies.ts'
import { usesIpv6, usesTls } from '../../cluster/client-network.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { whereIs } from '../../cluster/core/advice.ts'
import { headStartMs } from '../../cluster/core/election.ts'
import { primaryOfShard } from '../../cluster/core/ownership/registers.ts'
import { isSameRecord, keptSlots, recordOf, succeed } from '../../cluster/core/ownership/shard-record.ts'
import type { ShardRecord } from '../../cluster/core/ownership/shard-schema.ts'
import type { ClusterState, GossipNode, SyncSetFacts } from '../../cluster/core/state.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Leader } from '../../quorum/core/leader.ts'
import { FOREIGN } from '../../quorum/founding.ts'
import type { Quorum } from '../../quorum/quorum.ts'
import type { Shard } from '../../quorum/shard.ts'
import type { Turns } from '../../scheduler/turns.ts'

/**
 * A member that hears the leader ends our candidacy within a round trip. The next waits for this share of the
 * time without a leader.
 */
const PAUSE_SHARE = 1 / 16

export class ShardQuorum implements Shard, SyncSetFacts {
  /** Set when the core exists. */
  cluster!: Cluster
  /** Called before this server serves, as leader or after the end of its set; and when it steps down. */
  onEstablished: (isHeld: boolean) => void = () => {}
  /** Called before this server first serves after it has accepted a loss. */
  onLossAccepted: () => void = () => {}
  /** Called when `isInCharge` may have become true. */
  onRecorded: () => void = () => {}
  private readonly engine: Engine
  private readonly quorum: Quorum
  private readonly turns: Turns
  /** The leadership under which we were established. */
  private established: Leader | null = null
  /** The last change of nodes.conf that the record was compared with. */
  private comparedAt = -1
  private isScheduled = false
  private isNominated = false
  private stoodAt = -Infinity
  private isRecording = false
  /** Whether the bus has been told that we are a member. */
  private isAnnounced = false
  /** When we last led, or backed a leader or a candidate; monotonic ms. */
  private backedAt: number | null = null
  /** When `standIfLeaderless` last ran, and when it last did after a stall of this process. */
  private lookedAt: number | null = null
  private wokeAt = Number.NEGATIVE_INFINITY
  private awaiting: { readonly offset: number; done(): void }[] = []

  constructor(engine: Engine, quorum: Quorum, turns: Turns) {
    this.engine = engine
    this.quorum = quorum
    this.turns = turns
    quorum.joinShard(this)
  }

  private get state(): Readonly<ClusterState> {
    return this.cluster.state
  }

  get isEstablished(): boolean {
    return this.established !== null && this.established === this.quorum.leader
  }

  /** Whether what we log or claim now rests on a record that every later leader will have. */
  get isInCharge(): boolean {
    return !this.governs || (this.mayTakeEpoch() && this.established!.isRecorded && !this.isUnrecorded)
  }

  private get isUnrecorded(): boolean {
    return this.state.saving.latest !== this.comparedAt
  }

  /** Calls `done` when everything logged so far is committed; never, if we step down before. */
  whenCommitted(done: () => void): void {
    this.awaiting.push({ offset: this.engine.server.replicationLog.end, done })
    this.wake()
  }

  // For the bus ---------------------------------------------------------------------------------------------

  get governs(): boolean {
    return this.quorum.governs
  }

  get keepsShard(): boolean {
    return this.quorum.state !== 'off'
  }

  get isLeaderless(): boolean {
    return this.governs && !this.isEstablished && this.quorum.core.follower.leader === null
  }

  get generation(): number {
    return this.governs ? this.quorum.set!.generation : 0
  }

  mayTakeEpoch(): boolean {
    if (!this.governs) return true
    const { leader } = this.quorum.core.leadership
    return this.isEstablished && leader!.hasLease
  }

  isChangingLeader(): boolean {
    const { follower, leadership } = this.quorum.core
    const { election, role } = leadership
    if (!this.governs) return false
    if (this.isNominated || election?.ordered) return true
    if (role !== 'follower' && role !== 'pre-candidate') return true
    return (
      follower.backsCandidate || (follower.leader !== null && this.leaderNode !== this.state.myself.primary)
    )
  }

  isCommitted(): boolean {
    const { confirmation, replicationLog } = this.engine.server
    return !this.governs || confirmation.commit.offset >= replicationLog.end
  }

  nominate(): void {
    this.isNominated = true
    this.wake()
  }

  /** Returns an error, or null. */
  leave(): string | null {
    const failure = failureOf(() => this.quorum.leave(true))
    return failure === null ? null : `ERR can't remove the quorum state file: ${failure}`
  }

  /** Under Redis's rule, a node of our shard that has no sync set may take slots. We are established anew. */
  lose(slots: readonly number[]): void {
    if (!this.governs || !this.isEstablished || this.state.usesRegisters) return
    const kept = new Set(keptSlots(this.state, this.quorum.set!.shard ?? this.describe()))
    if (slots.some(slot => kept.has(slot))) this.stepDown()
  }

  /** After each step of the core. The reply to a command that has changed the slots waits for the record. */
  stepped(): void {
    if (!this.governs) {
      if (this.unfollowed !== null) this.wake()
      return
    }
    const { ctx, server } = this.engine
    if (this.isEstablished && !ctx.inTransaction && !ctx.inScript && server.busy === null) this.keepRecord()
    if (this.isDue) this.wake()
  }

  // For the sync set ----------------------------------------------------------------------------------------

  get isSettled(): boolean {
    if (!this.governs) return true
    return this.quorum.replication.isReplica() ? !this.state.myself.isPrimary : this.isEstablished
  }

  obstacle(): string | null {
    const foreign = this.state.myself.replicas.find(node => node.claim?.holdfastFlags === null)
    return foreign === undefined ? null : `the replica ${foreign.ip}:${this.portOf(foreign)} ${FOREIGN}`
  }

  givingUp(): string {
    const { myself } = this.state
    return giveUpShards(whereIs(myself), [(myself.primary ?? myself).id])
  }

  describe(): ShardRecord {
    return recordOf(this.state)
  }

  succeed(last: ShardRecord): ShardRecord {
    return succeed(this.state, last)
  }

  /** Blocked clients are redirected, as they are when the bus changes the role. */
  deposed({ node }: ShardRecord): void {
    const { topology, members } = this.state
    const { keyWaits, server } = this.engine
    const leader = members.get(node)
    if (leader === undefined) return
    keyWaits.refuse((client, _, key) => {
      const address = topology.address(leader, usesTls(server.store, client), usesIpv6(client))
      return `MOVED ${slotOfKey(client.db, latin1Bytes(key))} ${address}`
    })
  }

  changed(): void {
    if (this.established !== null && !this.isEstablished) this.stepDown()
    if (!this.engine.server.loading && (this.governs || this.isAnnounced)) this.wake()
  }

  committed(): void {
    const isAwaited = this.awaiting.length > 0 || this.state.manual !== null
    if (isAwaited || this.isRecording || !this.isEstablished) this.wake()
  }

  // Following the sync set ----------------------------------------------------------------------------------

  private get leaderNode(): GossipNode | undefined {
    const { core, set } = this.quorum
    return core.follower.term === null ? undefined : this.state.members.get(set?.shard?.node ?? '')
  }

  /**
   * For a node that is yet to join: the primary that has replaced ours, or us. Claims do not lead there if
   * the last slot that we knew has gone to another shard.
   */
  private get successor(): GossipNode | undefined {
    const { myself } = this.state
    const ours = myself.primary ?? myself
    if (!this.keepsShard || ours.slotCount > 0) return undefined
    const isLater = (node: GossipNode): boolean => ours === myself || node.configEpoch > ours.configEpoch
    return this.state
      .peers()
      .filter(node => node.isPrimary && node.hasSyncSet && !node.isFailing)
      .find(node => node.shardId === myself.shardId && isLater(node))
  }

  /** The leader, if it is established and the bus does not have us as its replica. */
  private get unfollowed(): GossipNode | null {
    const node = this.governs ? this.leaderNode : this.successor
    const { myself } = this.state
    return node?.isPrimary && node !== myself && node !== myself.primary ? node : null
  }

  private get isDue(): boolean {
    return this.isEstablished ? this.isRecordDue : this.unfollowed !== null
  }

  /** In a shutdown, the final save has the last word on the log. */
  private get isRecordDue(): boolean {
    return this.isUnrecorded && !this.engine.server.pauses.has('shutdown')
  }

  private wake(): void {
    if (this.isScheduled) return
    this.isScheduled = true
    this.turns.soon(() => this.turns.outsideScript(this.review))
  }

  private readonly review = (): void => {
    const { cluster, quorum } = this
    this.isScheduled = false
    if (this.isAnnounced !== this.governs) {
      this.isAnnounced = this.governs
      if (!this.governs) this.onEstablished(true)
      cluster.request('announce')
    }
    if (this.isNominated && this.governs) quorum.handle({ type: 'stand', ordered: true })
    this.isNominated = false
    if (!this.governs) {
      this.follow()
      return this.release(Number.POSITIVE_INFINITY)
    }
    this.introduceNodes()
    const { leader } = quorum.core.leadership
    if (leader !== null) this.lead(leader)
    else this.follow()
    this.standIfLeaderless()
    quorum.admission.turn()
  }

  private lead(leader: Leader): void {
    const { cluster, state } = this
    if (this.isEstablished && !state.myself.isPrimary) this.stepDown()
    if (!this.isEstablished && leader.hasLease && leader.isRecorded) this.establish(leader)
    if (!this.isEstablished) return
    const { myself } = state
    // A node of our shard with a newer claim has no sync set, or has lost it.
    const isRival = (node: GossipNode): boolean =>
      node.isPrimary && node.shardId === myself.shardId && node.configEpoch >= myself.configEpoch
    const isOutbid = !state.usesRegisters && myself.isVoter && state.peers().some(isRival)
    if (isOutbid && this.mayTakeEpoch()) cluster.request('bumpEpoch')
    else if (state.manual !== null) cluster.handle({ kind: 'review' })
    this.keepRecord()
    this.release(this.engine.server.confirmation.commit.offset)
    if (!this.isRecording || !leader.isRecorded) return
    this.isRecording = false
    this.onRecorded()
  }

  private establish(leader: Leader): void {
    const { state } = this
    this.established = leader
    this.cluster.request('adopt', this.quorum.set!.shard ?? this.describe())
    const { slotCount, configEpoch } = state.myself
    state.log.notice(`Quorum: taking over the shard's ${slotCount} slots with configEpoch ${configEpoch}.`)
    const { epoch, generation } = this.quorum.set!
    if (epoch === 1 && generation === this.quorum.core.leadership.lossAcceptedIn) this.onLossAccepted()
    this.onEstablished(true)
    // A loss was accepted, and the log has fallen back before a migration that the record knows as complete.
    // No marker speaks of the keys that are back, and the target may have lost its copy too.
    if (generation > 1) this.cluster.request('accountForKeys', false)
    this.cluster.handle({ kind: 'review' })
  }

  private stepDown(): void {
    this.established = null
    // The set was dissolved.
    if (!this.governs && !this.quorum.replication.isReplica()) return this.wake()
    this.awaiting = []
    this.quorum.admission.turn()
    this.turns.outsideScript(() => this.onEstablished(false))
    this.wake()
  }

  private keepRecord(): void {
    const { state } = this
    if (!this.isRecordDue || !state.myself.isPrimary) return
    this.comparedAt = state.saving.latest
    // Without the lease, a later term has taken our slots: that is nothing for a successor to inherit.
    if (state.usesRegisters && primaryOfShard(state, state.myself.shardId) !== state.myself) return
    const record = this.describe()
    if (isSameRecord(record, this.quorum.core.ctx.state.set!.shard)) return
    this.turns.begin()
    this.isRecording = true
    this.quorum.handle({ type: 'record', shard: record })
  }

  private release(committed: number): void {
    const due = this.awaiting.filter(({ offset }) => offset <= committed)
    this.awaiting = this.awaiting.filter(({ offset }) => offset > committed)
    for (const { done } of due) done()
  }

  private follow(): void {
    const leader = this.unfollowed
    if (leader === null) return
    this.state.log.notice(`Reconfiguring myself as a replica of ${leader.title}, the leader of the sync set.`)
    this.cluster.request('follow', leader)
  }

  /**
   * The bus nominates nobody without a majority of the primaries, nor while the primary answers there. Such a
   * candidacy goes on only while no member hears a leader.
   */
  private standIfLeaderless(): void {
    const { core, replication, server, set } = this.quorum
    const { ctx, follower, leadership } = core
    const { options } = this.state
    const { now } = ctx
    // After a long command of our own, the leader's heartbeats may be waiting to be read.
    if (now - (this.lookedAt ?? now) > set!.leaseMs / 2) this.wokeAt = now
    this.lookedAt = now
    const isAwake = now - this.wokeAt > set!.leaseMs / 2
    if (this.backedAt === null || follower.backs !== '' || !replication.isReplica()) this.backedAt = now
    else if (isAwake && leadership.election === null && !options.noFailover && !server.loading) {
      const isGone = options.fastFailover && follower.isHolderGone
      const unledMs = now - this.backedAt - headStartMs(this.state)
      const isDue = unledMs >= 0 && (isGone || unledMs + set!.leaseMs > options.nodeTimeout)
      if (!isDue || now - this.stoodAt < Math.min(set!.leaseMs, unledMs * PAUSE_SHARE)) return
      this.stoodAt = now
      this.quorum.handle({ type: 'stand', ordered: false })
    }
  }

  /** The bus finds nodes whose addresses have all changed; the members could not. */
  private introduceNodes(): void {
    const { core, leader, set } = this.quorum
    const { myself } = this.state
    const isHeard = (id: string): boolean => id === set!.leader || leader!.isOnline(leader!.contact(id))
    if (leader === null ? core.follower.leader !== null : set!.members.every(({ id }) => isHeard(id))) return
    for (const node of this.state.peers()) {
      if (node.shardId !== myself.shardId || node.claim?.holdfastFlags == null || node.ip === '') continue
      this.quorum.handle({
        type: 'introduced',
        member: { id: node.id, host: node.ip, port: this.portOf(node) },
      })
    }
  }

  private portOf({ tcpPort, tlsPort }: GossipNode): number {
    return this.engine.server.store.bool('tls-replication') ? tlsPort : tcpPort
  }
}
