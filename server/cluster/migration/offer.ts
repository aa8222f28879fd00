/**
 * The source's half of a handover, from the moment in which its shard has the marker `offered`. The target
 * may take the slots at any time now, so their requests wait until it has answered. Any primary of the shard
 * that finds the marker goes on from here, with the present primary of the target's shard.
 */
import { type ClusterNode, NodeFlag } from '../cluster-node.ts'
import { Job, type MigrationParts } from './job.ts'
import type { Handover } from './marker.ts'
import { type Answered, TargetLink } from './target-link.ts'

/** A connection that does not answer for this long is replaced. */
const PATIENCE_MS = 3000

export class SlotOffer extends Job {
  readonly operation = 'EXPORT'
  protected link: TargetLink | null = null
  protected handover: Handover | null = null
  /** The last answer to COMMIT, and who gave it. */
  private answer: { readonly text: string; readonly from: ClusterNode } | null = null
  /** Whether to ask again. */
  private isDue = true
  private wasAgreed = false
  private hasReclaimed = false

  /** Takes on the marker that an earlier primary has left. */
  static resume(parts: MigrationParts, slots: readonly number[], handover: Handover): SlotOffer {
    const job = new SlotOffer(parts, handover.name, slots, parts.cluster.topology.myself.id, handover.peerId)
    job.handover = handover
    job.commit()
    return job
  }

  protected commit(): void {
    this.isCommitted = true
    this.enter('committing')
    this.review()
  }

  override review(): void {
    if (!this.isCommitted) return super.review()
    const { cluster, engine, gates } = this.parts
    if (!cluster.topology.myself.isPrimary) return this.conclude('This node has become a replica')
    if (!this.checkData()) return
    const { migratingKeys } = engine.server
    const foreign = this.hideForeign()
    migratingKeys.pause(this.slots, true)
    migratingKeys.pause(foreign, false)
    gates.refresh()
  }

  step(): boolean {
    if (!this.isSecure() || this.isOver) return false
    const { cluster } = this.parts
    const { peerShard, peerEpoch } = this.handover!
    const isRefused =
      this.answer?.text.startsWith('ABORTED') && this.answer.from === (this.addressee() ?? this.answer.from)
    const isShardGone = cluster.hasStarted && !cluster.knowsShard(peerShard, peerEpoch)
    if (isShardGone) this.takeBack('The cluster has forgotten the target')
    // A replica that had joined the target's shard was promoted by force, with the data of its former one.
    else if (peerShard === cluster.topology.myself.shardId) this.takeBack('This node has replaced the target')
    else if (isRefused) this.takeBack(`The target has refused:${this.answer!.text.slice(7)}`)
    else if (this.hasLeft() && this.isAgreed()) {
      this.isDue ||= !this.wasAgreed
      this.wasAgreed = true
      // DONE: its marker is gone, so the outcome shows when both ends are clean.
      if (this.answer?.text === 'DONE' || this.silentMs > PATIENCE_MS)
        this.conclude('Another node has the slots')
    }
    if (!this.isOver && this.isDue) this.inquire()
    return false
  }

  /** An old file may have the marker of a handover since which some of the slots have come back. */
  private hasLeft(): boolean {
    return this.foreign().length >= (this.answer?.text === 'DONE' ? 1 : this.slots.length)
  }

  /** The target's shard does not have the keys, whatever a former primary of it has claimed. */
  private takeBack(why: string): void {
    const { cluster } = this.parts
    const { peerShard, peerEpoch } = this.handover!
    const wanted = this.foreign().filter(slot => {
      const owner = cluster.claimantOf(slot)
      return owner === null || (owner.shardId === peerShard && owner !== this.answer?.from)
    })
    // A target with a sync set forgets no claim: slots that we have lost to it have moved on from there.
    const mayClaim = !cluster.hasSyncSet || !cluster.knowsShard(peerShard, peerEpoch)
    // A target that was replaced may return with a claim that nobody has heard. Our epoch must beat it.
    const isDoubtful = !this.hasReclaimed && (this.answer?.from.id ?? this.targetId) !== this.targetId
    if ((wanted.length > 0 || isDoubtful) && mayClaim) {
      if (this.canvass() === null) return
      this.hasReclaimed = true
      this.claim(wanted)
    }
    if (this.foreign().length === 0) this.end('failed', why)
    else if (this.isAgreed()) this.conclude(why)
  }

  private conclude(otherwise: string): void {
    const { topology } = this.parts.cluster
    const hasMoved = this.slots.every(slot => topology.owner(slot)?.shardId === this.handover!.peerShard)
    if (hasMoved) this.end('success')
    else this.end('failed', otherwise)
  }

  /**
   * The latest primary of the target's shard. After a failover in the epoch of its claim there may be two;
   * the one that has kept the slots knows more.
   */
  private addressee(): ClusterNode | null {
    const { cluster } = this.parts
    const { peerShard, peerEpoch } = this.handover!
    const latest = cluster.primaryOfShard(peerShard, peerEpoch)
    const owner = cluster.claimantOf(this.slots[0]!)
    const isTied = owner?.shardId === peerShard && owner.configEpoch === latest?.configEpoch
    return isTied && !owner.has(NodeFlag.pfail | NodeFlag.fail) ? owner : latest
  }

  private inquire(): void {
    const { cluster } = this.parts
    const { peerShard } = this.handover!
    const node = this.addressee()
    // A node that has just started may not know yet that the slots have moved on from there.
    if (node === null || node.ip === '' || !cluster.hasStarted) return
    if (this.link?.node !== node || this.link.isLost || this.link.ip !== node.ip) {
      this.link?.destroy()
      this.link = new TargetLink(this.parts, node)
    } else if (this.link.pending > 0) return
    const { link } = this
    this.isDue = false
    const answered: Answered = (text, isError) => {
      this.message = isError ? `The target has not answered: ${text}` : ''
      // The address may have passed to another node.
      if (isError) return link.destroy()
      this.heard()
      this.answer = { text, from: node }
    }
    const words = [this.sourceId, this.name, node.id, peerShard, String(this.slots[0])]
    link.ask(answered, 'CLUSTER', 'SYNCSLOTS', 'COMMIT', ...words)
  }

  protected pass(elapsedMs: number): void {
    const { link } = this
    this.isDue = true
    if (link !== null && link.pending > 0 && (link.waitedMs += elapsedMs) > PATIENCE_MS) link.destroy()
  }

  protected release(): boolean {
    const { engine, gates } = this.parts
    this.link?.destroy()
    engine.server.migratingKeys.pause(this.slots, false)
    gates.refresh()
    return this.handover !== null
  }
}
