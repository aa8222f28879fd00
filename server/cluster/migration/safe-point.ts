/**
 * The moment from which a successor of this primary would have what it has logged so far.
 *
 * A sync set says so by its commit offset. Without one, our replica may have been promoted a moment ago: it
 * has left our stream, so nobody is there to wait for, and we would decide for a shard that we no longer
 * lead. So after the wait for the stream, each replica that has not failed must answer a PING on the bus.
 */
import type { Cluster } from '../cluster.ts'
import { hasHeardReplicas, unaskedReplicas } from '../core/ownership/slot-commit.ts'

/** `brief` while requests wait; `thorough` before the other copy of the keys is deleted. */
export type Patience = 'brief' | 'thorough'

/** The log of this node's shard, whose records decide a migration. */
export interface ShardLog {
  /** Whether this node may add to it now. */
  mayLog(): boolean
  /** Calls `done`, possibly at once, when the replicas and the file have what is logged, or are too late. */
  secure(patience: Patience, done: () => void): void
}

interface Parts {
  readonly cluster: Cluster
  readonly shardLog: ShardLog
  wake(): void
}

export class SafePoint {
  private readonly parts: Parts
  private hasBegun = false
  private securedAt: number | null = null

  constructor(parts: Parts) {
    this.parts = parts
  }

  /** The first call marks the place in the log. */
  isReached(patience: Patience): boolean {
    const { cluster, shardLog, wake } = this.parts
    if (!this.hasBegun && shardLog.mayLog()) {
      this.hasBegun = true
      shardLog.secure(patience, () => {
        this.securedAt = cluster.now()
        wake()
      })
    }
    const since = this.securedAt
    if (since === null || cluster.hasSyncSet) return since !== null
    if (unaskedReplicas(cluster.state, since).length > 0) cluster.request('askReplicas', since)
    return hasHeardReplicas(cluster.state, since)
  }
}
