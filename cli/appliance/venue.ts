/* The processes of an appliance on this machine, as the operations of cli/members take them. */
import { MEMBERS_MAX } from '../../server/quorum/sync-set.ts'
import type { DeploymentMember } from '../../shared/replication/deployment.ts'
import { SYSTEM, type ToolPorts } from '../cluster/ports.ts'
import type { Venue } from '../members/venue.ts'
import { Mistake } from '../mistake.ts'
import type { Target } from '../tools/connect/target.ts'
import { host } from './layout.ts'

/** The caller tries again, after it has looked whether its processes still run. */
const WAIT_MS = 5000
const PAUSE_MS_MAX = 50

/** @param nodes the servers come first */
export function membersFor(nodes: readonly Pick<DeploymentMember, 'kind' | 'port'>[]): DeploymentMember[] {
  return nodes.map(({ kind, port }, at) => ({
    kind,
    host,
    port,
    ...(kind === 'server' && { role: at < MEMBERS_MAX ? 'voter' : 'learner' }),
  }))
}

export function venueOf(
  target: Target,
  name: string | null,
  seeds: readonly DeploymentMember[],
  signal?: AbortSignal,
): Venue {
  return { ports: interruptible(signal), target, name, seeds, waitMs: WAIT_MS, tell: () => {} }
}

export function interruptible(signal: AbortSignal | undefined): ToolPorts {
  const sleep = (ms: number): Promise<void> =>
    signal?.aborted ? Promise.reject(new Mistake('Interrupted.')) : SYSTEM.sleep(Math.min(ms, PAUSE_MS_MAX))
  return { ...SYSTEM, sleep }
}
