/* The processes of an appliance on this machine, as the operations of cli/jobs/members take them. */
import { MEMBERS_MAX } from '../../../server/quorum/sync-set.ts'
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'
import { host } from './layout.ts'

/** The caller tries again, after it has looked whether its processes still run. */
export const BRIEFLY = { waitMs: 5000, pollMs: 50 }

/** @param nodes the servers come first */
export function membersFor(nodes: readonly Pick<DeploymentMember, 'kind' | 'port'>[]): DeploymentMember[] {
  return nodes.map(({ kind, port }, at) => ({
    kind,
    host,
    port,
    ...(kind === 'server' && { role: at < MEMBERS_MAX ? 'voter' : 'learner' }),
  }))
}
