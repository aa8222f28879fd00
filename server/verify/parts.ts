/** What checks need of the node. */
import type { Local } from '../peers/local.ts'
import type { SnapshotQueue } from '../persistence/snapshot-queue.ts'
import type { Quorum } from '../quorum/quorum.ts'
import type { Background } from '../scheduler/background.ts'

export interface VerifyParts extends Local {
  readonly quorum: Quorum
  readonly snapshots: SnapshotQueue
  readonly background: Background
}
