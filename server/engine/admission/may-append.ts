/** Whether a server may add something to its log now that no client has written. */
import type { Server } from '../server.ts'

/**
 * - `change`: of data or metadata. It waits for every pause, like a client's write.
 * - `setting`: of a user, a directive or a script. It waits for every pause but an operator's CLIENT PAUSE.
 * - `mark`: a moment for backups. It waits only for pauses in which others compare offsets.
 * - `admitted`: a keepalive, or part of a request that is running. It waits for no pause.
 */
type Addition = 'change' | 'setting' | 'mark' | 'admitted'

export function mayAppend({ keyspace, loading, pauses }: Server, addition: Addition = 'change'): boolean {
  if (keyspace.state.isReplica || loading || pauses.frozen) return false
  if (addition === 'setting') return !pauses.holdsSettings
  if (addition === 'mark') return !pauses.holdsOffset
  return addition === 'admitted' || pauses.until === 0
}

/** Whether a message that a client publishes now becomes a part of the log. */
export function logsMessages(server: Server): boolean {
  const { inCluster, pauses, replicationLog } = server
  return (
    replicationLog.backlog && replicationLog.active && !pauses.frozen && !inCluster && !mayBeReplaced(server)
  )
}

/** Sentinels turn a replaced primary into a replica within this time, ms. */
export const DEMOTION_MS = 15_000

/**
 * A primary has restarted, and has had neither a write nor a replica since. If it has been replaced, anything
 * in its log would cost it a full sync. So what can wait does.
 */
export function mayBeReplaced(
  { confirmation, keyspace: { state }, replicationLog }: Server,
  withinMs: number = DEMOTION_MS,
): boolean {
  const loaded = replicationLog.ancestry.loadedAt(replicationLog.end)
  if (loaded === null || state.isReplica) return false
  return confirmation.replicas.size === 0 && state.steadyNow - loaded.at < withinMs
}
