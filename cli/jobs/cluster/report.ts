/** A cluster as the rows that `status` prints; also the form of `--json`. Null stands for unknown. */
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { infosOf } from '../../../shared/health/observation.ts'
import {
  isModeKnown,
  type ReplicaRow,
  replicaRow,
  type Seen,
  type ServerRow,
  serverRow,
} from '../../../shared/health/report.ts'
import type { Problem } from '../../../shared/health/verdict.ts'
import { type SyncSetSummary, summarizeSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import { has } from '../../core/deployment/cluster.ts'
import type { Cluster, ClusterNode, ClusterShard } from '../../core/deployment/model.ts'
import { describeBackup } from '../../core/output/backup-lines.ts'
import { count, table } from '../../core/output/output.ts'
import {
  describeCacheMode,
  describeMode,
  headlines,
  replication,
  serverCells,
} from '../../core/output/status-lines.ts'
import { rangesOf, rangesText } from './nodes.ts'

interface ShardRow {
  readonly slots: readonly (readonly [first: number, last: number])[]
  readonly slotCount: number
  readonly primary: ServerRow & { readonly id: string }
  readonly replicas: readonly (ReplicaRow & { readonly id: string })[]
  /** Null if they are off. */
  readonly quorumWrites: SyncSetSummary | null
}

export interface ClusterReport {
  /** Their `quorumWrites` are also null if they are not known. */
  readonly shards: readonly (ShardRow & { readonly quorumWritesKnown: boolean })[]
  readonly problems: readonly Problem[]
}

/** The nodes that have no link to this one, or that take it for failing. */
export function suspectersOf({ nodes }: Cluster, { id }: ClusterNode): ClusterNode[] {
  return nodes.filter(other => {
    const line = other.table?.lines.find(each => each.id === id)
    return line !== undefined && (!line.isConnected || has(line, NodeFlag.pfail | NodeFlag.fail))
  })
}

export function shardRow(cluster: Cluster, shard: ClusterShard): ShardRow {
  const { primary, replicas, slots } = shard
  const seen = (node: ClusterNode): Seen => ({
    isDown: suspectersOf(cluster, node).length > 0,
    isBusy: cluster.nodes.some(other => other.table?.clusterInfo.busyNodes?.includes(node.id)),
    isLinked: null,
  })
  return {
    slots: rangesOf(slots),
    slotCount: slots.length,
    primary: { id: primary.id, ...serverRow(primary, seen(primary)) },
    replicas: replicas.map(node => {
      // A cluster does not read `replica-priority`.
      const priority = has(node.line, NodeFlag.noFailover) ? 0 : null
      return { id: node.id, ...replicaRow(node, primary, seen(node), priority) }
    }),
    quorumWrites: summarizeSyncSet(infosOf(shard)),
  }
}

export function clusterReport(cluster: Cluster, problems: readonly Problem[]): ClusterReport {
  const shards = cluster.shards.map(shard => {
    const row = shardRow(cluster, shard)
    const quorumWritesKnown = isModeKnown(row.quorumWrites, [row.primary, ...row.replicas])
    return { ...row, quorumWrites: quorumWritesKnown ? row.quorumWrites : null, quorumWritesKnown }
  })
  return { shards, problems }
}

/** @param more lines to put after the shards */
export function describeCluster({ shards, problems }: ClusterReport, more: readonly string[] = []): string[] {
  const cells = (role: string, row: ShardRow['primary']) => [...serverCells(role, row), row.id.slice(0, 8)]
  const rows = table(
    shards.flatMap(({ primary, replicas }) => [
      cells('primary', primary),
      ...replicas.map(row => [...cells('replica', row), replication(row, primary)]),
    ]),
  )
  const isOff = shards.every(
    ({ quorumWrites, quorumWritesKnown }) => quorumWritesKnown && quorumWrites === null,
  )
  return [
    ...headlines('cluster', problems),
    ...shards.flatMap(({ slots, slotCount, primary, replicas, quorumWrites, quorumWritesKnown }) => [
      `  ${count(slotCount, 'slot')}${slotCount === 0 ? '' : `: ${rangesText(slots)}`}`,
      ...rows.splice(0, 1 + replicas.length).map(line => `    ${line}`),
      ...(isOff ? [] : describeMode(quorumWrites, [primary], quorumWritesKnown).map(line => `    ${line}`)),
      ...describeBackup(primary.backup).map(line => `    ${line}`),
    ]),
    ...(isOff
      ? describeMode(
          null,
          shards.map(({ primary }) => primary),
        ).map(line => `  ${line}`)
      : []),
    ...describeCacheMode(shards.map(({ primary }) => primary)).map(line => `  ${line}`),
    ...more,
  ]
}
