/**
 * The source's half of a slot commit, from the moment in which its log has the record `offered`. The target
 * may take the slots at any time now, so their requests wait until it has decided. Any primary of the shard
 * that finds the record goes on from here, with the present primary of the target's shard.
 */
import type { ClusterNode } from '../cluster-node.ts'
import { primaryOfShard } from '../core/ownership/registers.ts'
import { claimantOf, isDecided, isShardGone, isVersioned, type Move } from '../core/ownership/slot-commit.ts'
import { formatRanges } from '../slot-ranges.ts'
import { Job, type MigrationParts, PATIENCE_MS } from './job.ts'
import type { SlotCommit } from './marker.ts'
import { type Answered, TargetLink } from './target-link.ts'

export class SlotOffer extends Job {
  readonly operation = 'EXPORT'
  protected override readonly holdsRequests = true
  protected link: TargetLink | null = null
  /** The last answer to COMMIT, who gave it, and for how long it has been the same. */
  private answer: { readonly text: string; readonly from: ClusterNode; ageMs: number } | null = null
  /** Whether to ask again. */
  private isDue = true
  private hasLeft = false

  /** Takes on the record that an earlier primary has left. */
  static resume(parts: MigrationParts, slots: readonly number[], commit: SlotCommit): SlotOffer {
    const { myself } = parts.cluster.topology
    const job = new SlotOffer(parts, commit.name, slots, myself.id, commit.peerId)
    job.commit(
      { slots, source: myself.shardId, target: commit.peerShard, version: commit.version },
      'committing',
    )
    return job
  }

  step(): boolean {
    const { cluster, shardLog } = this.parts
    const move = this.move!
    const target = primaryOfShard(cluster.state, move.target)
    const said = this.answer?.from === target ? this.answer.text : ''
    const isGone = isShardGone(cluster.state, move.target)
    const isRefused = said.startsWith('ABORTED')
    let isOver: boolean
    if (isVersioned(cluster.state, move)) {
      if (isGone && shardLog.mayLog() && !isDecided(cluster.state, move))
        cluster.request('publishMove', move, 'refused')
      isOver = isDecided(cluster.state, move)
    } else isOver = isGone || isRefused ? this.takeBack(move) : this.hasConceded(said)
    const why = `The target has refused${isRefused ? `:${said.slice(7)}` : ', or another node has the slots'}`
    if (isOver) this.finish(isGone ? 'The cluster has forgotten the target' : why)
    else if (this.isDue && target !== null) this.inquire(move, target)
    return false
  }

  /** Under Redis's rule: the target's shard does not have the keys, whatever a former primary has claimed. */
  private takeBack({ target }: Move): boolean {
    const { cluster, shardLog } = this.parts
    if (!shardLog.mayLog()) return false
    const wanted = this.foreign().filter(
      slot => (claimantOf(cluster.state, slot)?.shardId ?? target) === target,
    )
    if (wanted.length > 0) cluster.request('claimSlots', wanted)
    return true
  }

  /** Under Redis's rule. An old file may have the record of an offer since which slots have come back. */
  private hasConceded(said: string): boolean {
    const hasLeft = this.foreign().length === this.slots.length
    this.isDue ||= hasLeft && !this.hasLeft
    this.hasLeft = hasLeft
    return said === 'DONE' && (hasLeft || this.answer!.ageMs > PATIENCE_MS)
  }

  private inquire(move: Move, node: ClusterNode): void {
    const { cluster } = this.parts
    // A node that has just started may not know yet that the slots have moved on from there.
    if (node.ip === '' || !cluster.hasStarted) return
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
      if (this.answer?.text !== text || this.answer.from !== node)
        this.answer = { text, from: node, ageMs: 0 }
    }
    const words = [this.sourceId, this.name, node.id, move.target, String(this.slots[0])]
    if (isVersioned(cluster.state, move)) words.push(String(move.version), formatRanges(this.slots))
    link.ask(answered, 'CLUSTER', 'SYNCSLOTS', 'COMMIT', ...words)
  }

  protected override pass(elapsedMs: number): void {
    const { link, answer } = this
    this.isDue = true
    if (answer !== null) answer.ageMs += elapsedMs
    if (link !== null && link.pending > 0 && link.wait(elapsedMs) > PATIENCE_MS) link.destroy()
  }

  protected override release(): boolean {
    this.link?.destroy()
    return true
  }
}
