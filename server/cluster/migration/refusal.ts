/**
 * The answer to an offer that our shard's log has not accepted: the slots return to their source, in the
 * version of that offer. A former primary of ours may have accepted it, and have been replaced before we got
 * that. Then the register gives us the slots although we lack their keys, and their requests wait.
 */
import { isDecided, isShardGone, isVersioned, type Move } from '../core/ownership/slot-commit.ts'
import { Job, type MigrationParts } from './job.ts'
import { writeMarker } from './marker.ts'
import { SafePoint } from './safe-point.ts'

export class SlotRefusal extends Job {
  readonly operation = 'IMPORT'
  protected override readonly holdsRequests = true
  /** A primary that has been replaced must not refuse what its successor has accepted. */
  private readonly refused = new SafePoint(this.parts)
  private isLogged = false

  constructor(parts: MigrationParts, name: string, sourceId: string, move: Move) {
    super(parts, name, move.slots, sourceId, parts.cluster.topology.myself.id)
    this.commit(move, 'refusing')
  }

  step(): boolean {
    const { cluster, engine, leftovers, shardLog } = this.parts
    const move = this.move!
    if (isVersioned(cluster.state, move) && !isDecided(cluster.state, move)) {
      if (!cluster.hasStarted || !shardLog.mayLog()) return false
      if (!this.isLogged) {
        leftovers.clear(this.slots)
        writeMarker(engine.server.metadata, { slots: this.slots, commit: null })
        this.isLogged = true
      }
      if (!this.refused.isReached('brief')) return false
      cluster.request('publishMove', move, isShardGone(cluster.state, move.source) ? 'final' : 'refused')
    }
    this.end('failed', 'This node does not have the keys')
    return false
  }
}
