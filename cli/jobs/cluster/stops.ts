/** What in a cluster does not heal by itself, and the command for it. */
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { giveUpShards, IF_GONE } from '../../../shared/replication/remedies.ts'
import { has } from '../../core/deployment/cluster.ts'
import type { Cluster, ClusterNode, ClusterShard } from '../../core/deployment/model.ts'
import { Refused } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { byMostData } from '../failover/appoint.ts'
import { infoOf, isHeard } from './nodes.ts'
import { shardRow } from './report.ts'
import { hasQuorumWrites, isInSyncSet } from './sync-sets.ts'

/** Stands for the slots without an owner, where a shard is named. */
export const UNASSIGNED = 'unassigned'

/** A member at whose address another node answers. */
interface Displacement {
  readonly id: string
  readonly address: { readonly host: string; readonly port: number }
  /** A node of its shard. */
  readonly sibling: string
}

/** Also for a moment in a failover. */
export function isStopped(cluster: Cluster, shard: ClusterShard): boolean {
  if (shard.slots.length === 0 || shard.primary.answer instanceof Refused) return false
  const state = shardRow(cluster, shard).quorumWrites?.state ?? 'pending'
  return state === 'pending' ? shard.primary.answer instanceof Mistake : state !== 'serving'
}

export function stoppedShards(cluster: Cluster): ClusterShard[] {
  return cluster.shards.filter(shard => isStopped(cluster, shard))
}

/** The replica with the most data, for a shard whose primary is gone; undefined if none could take over. */
export function survivorAmong<Node extends ClusterNode>(replicas: readonly Node[]): Node | undefined {
  // An empty replica outside the sync set of its shard cannot.
  const isOutsider = (node: Node): boolean =>
    hasQuorumWrites(node) && !isInSyncSet(node) && infoOf(node).keys === 0
  return replicas
    .filter(node => isHeard(node) && !isOutsider(node))
    .sort((a, b) => byMostData(infoOf(a), infoOf(b)) || (a.id < b.id ? -1 : 1))[0]
}

export function seedOf({ nodes }: Cluster): string {
  return (nodes.find(isHeard) ?? nodes[0]!).where
}

/** The command that accepts the loss in all that has stopped. */
export function givingUp(cluster: Cluster): string {
  const ids = stoppedShards(cluster).map(({ primary }) => primary.id)
  return giveUpShards(seedOf(cluster), cluster.unassigned.length > 0 ? [...ids, UNASSIGNED] : ids)
}

/** Whether another node answers at the address of each of its nodes that is silent. */
export function isEmptied(cluster: Cluster, shard: ClusterShard): boolean {
  const gone = displacements(cluster).map(({ id }) => id)
  return (
    gone.includes(shard.primary.id) && shard.servers.every(node => isHeard(node) || gone.includes(node.id))
  )
}

/** The command is named only if all that has stopped is known to have lost its data. */
export function lastResort(cluster: Cluster): string {
  const stopped = stoppedShards(cluster)
  const isLost = (shard: ClusterShard) =>
    isEmptied(cluster, shard) || shardRow(cluster, shard).quorumWrites?.state === 'halted'
  const isKnown = stopped.length + cluster.unassigned.length > 0 && stopped.every(isLost)
  return isKnown ? `If that is impossible, run "${givingUp(cluster)}".` : IF_GONE
}

/** With a space before it; '' unless a single node answers, which may be for new addresses of all. */
export function ifAllMoved(cluster: Cluster): string {
  if (cluster.nodes.length === 1 || cluster.nodes.filter(isHeard).length !== 1) return ''
  const command = `holdfast cluster fix ${seedOf(cluster)},<their addresses>`
  return ` No other node answers. If they have new addresses, run "${command}".`
}

/** Only nodes of Holdfast remember them, and only until they restart. */
export function displacements({ nodes }: Cluster, usesTls = false): Displacement[] {
  const silent = new Set(nodes.filter(({ answer }) => answer instanceof Mistake).map(({ id }) => id))
  const found = nodes
    .flatMap(({ table }) => table?.clusterInfo.displaced ?? [])
    .map(({ id, host, port, tlsPort, primaryId }) => ({
      id,
      address: { host, port: usesTls ? tlsPort || port : port || tlsPort },
      sibling: primaryId,
    }))
  return [...new Map(found.map(each => [each.id, each])).values()].filter(({ id }) => silent.has(id))
}

/** Pairs of nodes that answer, of which the first looks for the second at an old address. */
export function strangers({ nodes }: Cluster): [ClusterNode, ClusterNode][] {
  const heard = new Map(nodes.filter(isHeard).map(node => [node.id, node]))
  return [...heard.values()].flatMap(node =>
    node.table!.lines.flatMap((line): [ClusterNode, ClusterNode][] => {
      const other = heard.get(line.id)
      if (other === undefined || other === node || line.isConnected) return []
      const ip = 'host' in other.address ? other.address.host : line.ip
      const isOld = line.busPort !== other.line.busPort || ![line.ip, line.hostname].includes(ip)
      return isOld || has(line, NodeFlag.noAddress) ? [[node, other]] : []
    }),
  )
}
