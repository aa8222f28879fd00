/** A shard that has lost all its replicas gets one from a shard that can spare it. */
import { NodeFlag } from '../cluster-node.ts'
import { follow } from './members.ts'
import type { ClusterState, GossipNode } from './state.ts'

/** After a failover, the other replicas need time to follow the winner. */
const ORPHANED_MS = 5000

function workingReplicas(primary: GossipNode): GossipNode[] {
  return primary.replicas.filter(node => !node.has(NodeFlag.fail))
}

/** At each tick. Every replica applies the same rule, so only one moves. */
export function migrateIfNeeded(state: ClusterState): void {
  const { myself, options, now } = state
  let orphan: GossipNode | null = null
  for (const node of state.peers()) {
    const lacks = node.isVoter && node.has(NodeFlag.migrateTo) && workingReplicas(node).length === 0
    node.orphanedAt = lacks && !node.has(NodeFlag.fail) ? (node.orphanedAt ?? now) : null
    if (node.orphanedAt !== null && now - node.orphanedAt > ORPHANED_MS) orphan ??= node
  }
  if (orphan === null || !options.allowsReplicaMigration || !state.topology.isUp) return
  if (state.facts.syncSet.keepsShard) return
  const stocks = state
    .peers()
    .filter(node => node.isPrimary && !node.has(NodeFlag.fail))
    .map(workingReplicas)
  const most = Math.max(...stocks.map(({ length }) => length))
  const candidates = stocks.filter(({ length }) => length === most).flat()
  if (most <= options.migrationBarrier || !candidates.includes(myself)) return
  if (candidates.some(({ id }) => id < myself.id)) return
  state.log.notice(`Migrating to orphaned master ${orphan.id}`)
  follow(state, orphan)
}
