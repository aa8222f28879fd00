/** For the writes of Redis 8.12 that have no older form in the log, which is the same for all replicas. */
import { laterWriteRefusal } from '../replication/replica-dialect.ts'
import type { NodeContext } from '../subsystems.ts'
import { hasLimits } from './has-limits.ts'

export const EXPIRING_MEMBERS = 'set members that expire'

/** Whether such a write may go on; false after an error reply that names the replica and `what` it lacks. */
export function admitsLaterWrite(ctx: NodeContext, what: string): boolean {
  const { server } = ctx
  const { primary } = ctx.node.replication
  const refusal = hasLimits(ctx) ? laterWriteRefusal(server, primary.peers, what) : null
  if (refusal !== null) ctx.reply.error(refusal)
  else if (!server.loading) primary.laterWriteAt = server.replicationLog.end
  return refusal === null
}
