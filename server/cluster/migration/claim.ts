/**
 * The target's half of a handover, from the moment in which it has written the marker `taken`: it claims the
 * slots, and keeps the marker until all nodes agree. Until then a node of the source's shard that has not
 * heard of the claim may outbid it; the keys are then hidden, and the slots claimed again. Any primary of
 * the shard that finds the marker goes on from here.
 */
import type { ClusterNode } from '../cluster-node.ts'
import type { Canvass } from '../core/canvass.ts'
import { Job, type MigrationParts } from './job.ts'
import type { Handover } from './marker.ts'

/** A source that has the offer's marker repeats COMMIT several times in this time. */
const ASKING_MS = 400

interface Ask {
  readonly epoch: bigint
  readonly clientId: number
  readonly at: number
}

export class SlotClaim extends Job {
  readonly operation = 'IMPORT'
  /** Null until the source has asked this process: an old file may have a marker whose time has passed. */
  private sourceShard: string | null = null
  /** The last COMMIT of each node that has sent one. */
  private readonly asks = new Map<string, Ask>()
  /** Whether clients may have been served. */
  private hasOwned = false
  /** Requests wait until a claim is saved and sent: after a crash the slots would be the source's. */
  private isPaused = false
  /** The slots that others than the source have taken since. Our keys are old, wherever these go next. */
  private readonly passedOn = new Set<number>()

  /** Takes on the marker that an earlier primary has left. */
  static resume(parts: MigrationParts, slots: readonly number[], { name, peerId }: Handover): SlotClaim {
    const job = new SlotClaim(parts, name, slots, peerId, parts.cluster.topology.myself.id)
    job.commit()
    return job
  }

  /** A node of the source's shard has sent COMMIT, so it has the offer's marker. */
  askedBy(source: ClusterNode, clientId: number): void {
    const at = this.parts.engine.server.keyspace.state.steadyNow
    this.sourceShard = source.shardId
    this.asks.set(source.id, { epoch: source.configEpoch, clientId, at })
  }

  protected commit(): void {
    this.isCommitted = true
    this.enter('claiming')
    this.review()
  }

  override review(): void {
    if (!this.isCommitted) return super.review()
    const { topology } = this.parts.cluster
    if (topology.myself.isPrimary) {
      if (this.checkData()) this.noteOwners(this.hideForeign())
    } else if (this.slots.every(slot => topology.isOfOurShard(slot))) this.end('success')
    else this.end('failed', 'This node has become a replica')
  }

  private noteOwners(foreign: readonly number[]): void {
    this.hasOwned ||= foreign.length === 0
    if (!this.hasOwned || this.sourceShard === null) return
    for (const slot of foreign) {
      const owner = this.parts.cluster.claimantOf(slot)
      if (owner !== null && owner.shardId !== this.sourceShard) this.passedOn.add(slot)
    }
  }

  step(): boolean {
    const { cluster } = this.parts
    if (cluster.isAnnounced) this.pause(false)
    if (!this.isCommitted || !this.isSecure() || this.isOver) return false
    const foreign = this.foreign()
    if (foreign.length > 0) {
      const canvass = this.canvass()
      if (canvass === null) return false
      // A slot also lacks an owner on its way between two other nodes, until we hear the second.
      const isOrphaned =
        foreign.some(slot => cluster.claimantOf(slot) === null) && this.poll().hasAllPrimaries
      const wanted = cluster.hasSuccessor
        ? []
        : foreign.filter(slot => this.mayClaim(slot, canvass, isOrphaned))
      if (wanted.length > 0) {
        this.pause(true)
        this.claim(wanted)
        return true
      }
      if (!foreign.every(slot => this.isKept(slot, canvass))) return false
    }
    if (!this.isAgreed()) return false
    if (foreign.length === 0) this.end('success')
    else this.end('failed', 'Another node has the slots')
    return false
  }

  private mayClaim(slot: number, canvass: Canvass, isOrphaned: boolean): boolean {
    const { cluster } = this.parts
    const { myself } = cluster.topology
    const owner = cluster.claimantOf(slot)
    if (this.passedOn.has(slot)) return false
    if (owner === null) return isOrphaned
    if (owner.shardId === myself.shardId) return this.isPredecessor(owner)
    if (owner.shardId !== this.sourceShard) return false
    // A successor of the source that has missed the offer serves the slots. Its writes stay, unless we have
    // some. Its flag alone may stand for another offer.
    if (this.hasOwned) return true
    return this.isAsking(owner) && canvass.hasAnswered(owner) && cluster.mayBeOffering(owner)
  }

  /** An earlier COMMIT does not count: the node may have restarted since, without the marker. */
  private isAsking(node: ClusterNode): boolean {
    const { clients, keyspace } = this.parts.engine.server
    const ask = this.asks.get(node.id)
    if (ask?.epoch !== node.configEpoch) return false
    return clients.byId.has(ask.clientId) && keyspace.state.steadyNow - ask.at < ASKING_MS
  }

  /**
   * Whether this primary of our shard is one that we have replaced before its last claim reached us. Its
   * epoch may be ours or, after their collision, a later one; then it has nothing but that claim.
   */
  private isPredecessor(owner: ClusterNode): boolean {
    const { myself } = this.parts.cluster.topology
    if (this.hasOwned) return false
    return owner.configEpoch < myself.configEpoch || (myself.isVoter && owner.slotCount <= this.slots.length)
  }

  /** Whether its owner has just shown that it will not ask us to take it. */
  private isKept(slot: number, canvass: Canvass): boolean {
    const { cluster } = this.parts
    const owner = cluster.claimantOf(slot)
    return owner !== null && canvass.hasAnswered(owner) && !cluster.mayBeOffering(owner)
  }

  private pause(isPaused: boolean): void {
    if (isPaused === this.isPaused) return
    this.isPaused = isPaused
    this.parts.engine.server.migratingKeys.pause(this.slots, isPaused)
    this.parts.gates.refresh()
  }

  protected pass(): void {}

  protected release(): boolean {
    this.pause(false)
    return true
  }
}
