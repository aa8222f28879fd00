/**
 * Makes the server be what the cluster's core has decided: a primary or the replica of a node, paused or not,
 * without the keys of lost slots. The core runs at any time, so that a slow script or a load does not silence
 * the bus; the server follows when it can, and meanwhile tells the core the truth through `Facts`.
 *
 * The replication of a member of a sync set follows that instead (`shard-quorum.ts`).
 */

import type { Cluster } from '../../cluster/cluster.ts'
import { type ClusterNode, NodeFlag } from '../../cluster/cluster-node.ts'
import { isPrimaryConfirmed } from '../../cluster/core/detection.ts'
import { isSavingPromotion } from '../../cluster/core/saving.ts'
import type { ClusterState, Crossing, Facts, MigrationFacts, SyncSetFacts } from '../../cluster/core/state.ts'
import { dropSlot } from '../../cluster/routing/drop-slot.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Server } from '../../engine/server.ts'
import { addressOf } from '../../replication/lineage-guard.ts'
import type { Replication } from '../../replication/replication.ts'
import type { Turns } from '../../scheduler/turns.ts'

/** The pause has no time limit of its own: it ends with the manual failover, or the lack of a lease. */
const PAUSE_MS = 1e12

export class Role implements Facts {
  /** Set when the core exists. */
  cluster!: Cluster
  migrations!: MigrationFacts
  isReadyToLead!: () => boolean
  arrivingSlots!: () => number[]
  crossing!: () => Crossing
  readonly syncSet: SyncSetFacts
  private readonly engine: Engine
  private readonly server: Server
  private readonly replication: Replication
  private readonly turns: Turns
  private isStarted = false
  /** Also while it is applied: a change of role changes a directive, and that is a step of the core. */
  private isScheduled = false
  /** The node that replication follows. */
  private followed: ClusterNode | null = null
  /** The topology as its listeners have last seen it. */
  private told = { version: -1, isUp: false }
  /** Whether this replica has all that its primary had when that paused for a manual failover. */
  private hasCaughtUp = false
  private readonly lostSlots = new Set<number>()

  constructor(engine: Engine, replication: Replication, turns: Turns, syncSet: SyncSetFacts) {
    this.syncSet = syncSet
    this.engine = engine
    this.server = engine.server
    this.replication = replication
    this.turns = turns
    // After a change of addresses, another shard's primary may be where ours was.
    replication.wiring.isPrimaryConfirmed = () =>
      syncSet.governs || (this.isCurrent && isPrimaryConfirmed(this.state, turns.nowMs()))
    this.server.store.rewriteValue('replicaof', () => [])
  }

  private get state(): Readonly<ClusterState> {
    return this.cluster.state
  }

  /** Before the data is loaded. */
  prepare(): void {
    this.followed = this.state.myself.primary
    if (this.followed !== null) this.server.store.put('replicaof', this.placeOf(this.followed).map(String))
  }

  /** When the data is loaded, in a turn. */
  start(): void {
    this.isStarted = true
    // The data may have come from our primary under a former address.
    if (this.followed !== null && this.replication.origin !== null) {
      this.replication.comesFrom(this.replication.link.address)
    }
    this.check()
  }

  lose(slots: readonly number[]): void {
    for (const slot of slots) this.lostSlots.add(slot)
  }

  /** After each step of the core. Within a transaction or script nothing changes before its end. */
  check(): void {
    const { manual, myself } = this.state
    if (manual !== null && !myself.primary?.isFailing) this.replication.wiring.failovers.planned()
    if (!myself.isPrimary)
      this.hasCaughtUp = manual?.replica === null && manual.mayStart && manual.primaryOffset !== null
    if (!this.isStarted || this.isScheduled || !this.isDue) return
    this.isScheduled = true
    const run = (): void => {
      this.apply()
      this.isScheduled = false
    }
    if (this.engine.ctx.inTransaction || this.engine.ctx.inScript)
      this.turns.soon(() => this.turns.outsideScript(run))
    else this.turns.outsideScript(run)
  }

  private get isDue(): boolean {
    return !this.isCurrent || this.isUntold || this.wantsPause !== this.isPaused() || this.mayDrop
  }

  private get isUntold(): boolean {
    const { version, isUp } = this.state.topology
    return version !== this.told.version || isUp !== this.told.isUp
  }

  private get wantsPause(): boolean {
    return this.state.manual?.replica != null || this.state.lacksLease || isSavingPromotion(this.state)
  }

  private get mayDrop(): boolean {
    const isFree = this.server.pauses.until === 0 && this.migrations.isRecovered
    return this.lostSlots.size > 0 && isFree && this.state.myself.isPrimary
  }

  /** Whether replication has the role that the core has, and the address of its primary. */
  private get isCurrent(): boolean {
    const { primary } = this.state.myself
    if (primary !== this.followed) return false
    if (this.syncSet.governs) return true
    if (primary === null) return !this.replication.isReplica()
    if (primary.has(NodeFlag.noAddress)) return true
    const [host, port] = this.placeOf(primary)
    return this.replication.link.host === host && this.replication.link.port === port
  }

  private placeOf({ ip, tcpPort, tlsPort }: ClusterNode): [string, number] {
    return [ip || '?', this.server.store.bool('tls-replication') ? tlsPort : tcpPort]
  }

  /** In a turn, outside scripts. */
  private apply(): void {
    const { topology } = this.state
    const { pauses } = this.server
    // First, so that blocked clients are redirected, and not merely unblocked by the change of role.
    if (this.isUntold || !this.isCurrent) {
      this.told = { version: topology.version, isUp: topology.isUp }
      for (const listener of topology.onChange) listener()
    }
    if (!this.isCurrent) this.takeRole()
    if (this.wantsPause && !this.isPaused()) {
      pauses.begin('failover', PAUSE_MS, false)
      this.turns.soon(() => this.cluster.handle({ kind: 'review' }))
    } else if (!this.wantsPause) pauses.end('failover')
    if (this.mayDrop) this.dropLost()
  }

  private takeRole(): void {
    const { replication } = this
    const { primary } = this.state.myself
    const hasMoved = primary === this.followed && replication.origin !== null
    this.followed = primary
    if (this.syncSet.governs) return
    // A full sync may have begun during the election. This is repeated until the keys are back.
    if (primary === null && replication.link.former.isAway) return replication.link.suspend()
    if (primary === null) return this.promote()
    const [host, port] = this.placeOf(primary)
    replication.follow(host, port)
    // A primary that restarts at a new address may have lost its data as well as one that keeps the old.
    if (hasMoved) replication.comesFrom(addressOf(host, port))
  }

  private promote(): void {
    const { history } = this.replication
    const { messageLog } = this.server
    this.replication.promote()
    if (!this.hasCaughtUp) return
    this.hasCaughtUp = false
    history.inheritedId = history.secondId
    messageLog.inherited = messageLog.last
  }

  private dropLost(): void {
    const { topology, myself } = this.state
    const slots = [...this.lostSlots].filter(
      slot => topology.owner(slot) !== myself && !topology.importing.has(slot) && this.keysInSlot(slot) > 0,
    )
    this.lostSlots.clear()
    if (!myself.isPrimary || slots.length === 0) return
    if (this.syncSet.governs) return this.keepLost(slots)
    const keys = slots.reduce((sum, slot) => sum + dropSlot(this.engine, slot), 0)
    this.server.logger.notice(`Deleted ${keys} keys of slots that other nodes have taken over.`)
  }

  private keepLost(slots: readonly number[]): void {
    if (!this.syncSet.mayTakeEpoch()) return
    this.cluster.request('openLostSlots', slots)
    this.server.logger.warning(
      `Other nodes have taken over ${slots.length} slots that have keys here. The keys are kept, and the ` +
        'slots set to importing state: run redis-cli --cluster fix.',
    )
  }

  // Facts ---------------------------------------------------------------------------------------------------

  wallMs(): number {
    return this.turns.clock.wallMs()
  }

  offset(): number {
    const { replication } = this
    const hasNothing = replication.isReplica() && (!replication.history.known || this.state.hasForeignData)
    return hasNothing || !this.isStarted ? 0 : this.server.replicationLog.committed
  }

  isLoaded(): boolean {
    return this.isStarted
  }

  isPaused(): boolean {
    return this.server.pauses.has('failover')
  }

  isLinked(): boolean {
    return this.isCurrent && this.replication.linkUp()
  }

  dataAge(): number {
    const { link, history, wiring } = this.replication
    const heardAt = this.replication.linkUp() ? link.silentSince : link.downSince
    return heardAt === 0 || !history.known ? Number.POSITIVE_INFINITY : wiring.now() - heardAt
  }

  unfitness(): string | null {
    const { server } = this
    if (!this.isStarted || server.loading) return 'Its data is being loaded.'
    if (server.busy !== null) return 'It is busy with a script.'
    return server.divergence.promotionRefused()?.replace(/^ERR /, '') ?? null
  }

  primaryLostData(): boolean {
    return this.isCurrent && this.replication.link.guard.active
  }

  keys(): number {
    return this.server.keyspace.keys()
  }

  /** The keys of a hidden slot are the business of its migration. */
  keysInSlot(slot: number): number {
    const { keyspace } = this.server
    return keyspace.slots.hidden.has(slot) ? 0 : keyspace.keysInSlot(slot)
  }
}
