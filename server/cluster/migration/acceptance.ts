/**
 * The target's half of a slot commit, from the moment in which its log has the record `taken`. Any primary of
 * the shard that finds the record goes on from here.
 *
 * Without a sync set it serves at once, and publishes `accepted`. Its replica may be promoted without the
 * record, and so without some of the keys: that one refuses (`refusal.ts`), and the source serves again. So
 * the source keeps its keys until `final`, which is published when no successor can lack the record.
 */
import { claimantOf, isContested, isDecided, isVersioned, type Move } from '../core/ownership/slot-commit.ts'
import { Job, type MigrationParts, PATIENCE_MS } from './job.ts'
import type { SlotCommit } from './marker.ts'
import { SafePoint } from './safe-point.ts'

export class SlotAcceptance extends Job {
  readonly operation = 'IMPORT'
  private readonly accepted = new SafePoint(this.parts)
  private isPublished = false
  /** The source has sent COMMIT since our last claim, so it does not serve the slots. */
  private isAsked = false

  /** Takes on the record that an earlier primary has left. */
  static resume(parts: MigrationParts, slots: readonly number[], commit: SlotCommit): SlotAcceptance {
    const { myself } = parts.cluster.topology
    const job = new SlotAcceptance(parts, commit.name, slots, commit.peerId, myself.id)
    job.commit(
      { slots, source: commit.peerShard, target: myself.shardId, version: commit.version },
      'claiming',
    )
    return job
  }

  asked(): void {
    this.isAsked = true
    this.heard()
  }

  step(): boolean {
    const { move } = this
    if (move === null) return false
    const isOver = isVersioned(this.parts.cluster.state, move) ? this.publish(move) : this.claim(move)
    if (isOver) this.finish('Another node has the slots')
    return false
  }

  /** Returns whether the outcome is known. */
  private publish(move: Move): boolean {
    const { cluster } = this.parts
    if (isDecided(cluster.state, move)) return true
    const isSafe = this.accepted.isReached('thorough')
    if (!isSafe && (this.isPublished || cluster.hasSyncSet)) return false
    this.isPublished = true
    cluster.request('publishMove', move, isSafe ? 'final' : 'accepted')
    return isSafe
  }

  /**
   * Under Redis's rule, the source's shard may take a higher epoch before it hears of our claim, and get the
   * slots back. It still has its offer then, and asks again. So we keep the keys, and claim again, until it
   * has let go. We claim nothing unasked: an old file may have a record whose time has passed.
   */
  private claim(move: Move): boolean {
    const { cluster, shardLog } = this.parts
    if (!this.accepted.isReached('brief') || !shardLog.mayLog()) return false
    const wanted = this.foreign().filter(slot => {
      const shardId = claimantOf(cluster.state, slot)?.shardId
      if (shardId === undefined) return this.isAsked || this.silentMs > PATIENCE_MS
      return this.isAsked && (shardId === move.source || shardId === move.target)
    })
    this.isAsked = false
    if (wanted.length > 0) cluster.request('claimSlots', wanted)
    const mayBeAsked = this.foreign().length > 0 && this.silentMs <= PATIENCE_MS
    return !mayBeAsked && !isContested(cluster.state, move)
  }
}
