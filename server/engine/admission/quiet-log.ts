/** What a primary keeps out of its log for a while, although its authority would let it append that. */
import type { Server } from '../server.ts'

/** Whether a message that a client publishes now becomes a part of the log. */
export function logsMessages(server: Server): boolean {
  const { pauses, replicationLog } = server
  return replicationLog.backlog && replicationLog.active && !pauses.frozen && !mayBeReplaced(server)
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
