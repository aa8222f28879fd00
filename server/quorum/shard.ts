/** What a sync set needs of the cluster whose shard it is; implemented in server/node/cluster. */
import type { ShardRecord } from '../cluster/core/ownership/shard-schema.ts'

export interface Shard {
  /** Whether the bus has this server in the role that the sync set has given it. */
  readonly isSettled: boolean
  /** What keeps this primary from founding a sync set, or null. */
  obstacle(): string | null
  /** The command that lets this shard go on with the data that is left. */
  givingUp(): string
  /** The record of this primary as it is now. */
  describe(): ShardRecord
  /** The first record of this server as the successor of the leader that made `last`. */
  succeed(last: ShardRecord): ShardRecord
  /** This primary is about to follow the leader that made that record. */
  deposed(record: ShardRecord): void
  /** The set, the role or the lease may have changed. */
  changed(): void
  /** The leader's commit offset has advanced. */
  committed(): void
}
