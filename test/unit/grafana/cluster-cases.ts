/* The cases of the alerts about a cluster, in the form of alert-cases.ts, and the series of a whole cluster. */
import { type AlertCase, flat, group, master, rising, stepping } from './alert-cases.ts'

type Series = Record<string, string>

const node = { 'holdfast_cluster_node_info{@}': flat(1) }
const owned = 'holdfast_cluster_slots_owned{@}'
const other = 'namespace="n",job="JOB",instance="b:1"'
const otherNode = { [`holdfast_cluster_node_info{${other}}`]: flat(1) }
const failedExports = 'holdfast_cluster_migrations_ended_total{@,operation="export",outcome="failed"}'

export const clusterCases: Record<string, AlertCase> = {
  HoldfastClusterDown: {
    series: { 'redis_cluster_state{@}': flat(0), [owned]: flat(5461) },
    quiet: { [owned]: flat(0) },
    at: '2m',
    only: group,
    summary: 'The cluster JOB is down',
  },
  HoldfastShardDown: {
    series: {
      ...node,
      ...otherNode,
      'redis_cluster_slots_assigned{@}': flat(16_384),
      'redis_cluster_slots_ok{@}': flat(10_923),
      // It has not joined yet.
      [`redis_cluster_slots_assigned{${other}}`]: flat(0),
      [`redis_cluster_slots_ok{${other}}`]: flat(0),
    },
    quiet: {
      [`redis_cluster_slots_assigned{${other}}`]: flat(16_384),
      [`redis_cluster_slots_ok{${other}}`]: flat(16_384),
    },
    at: '2m',
    only: group,
    summary: '5461 slots of JOB have no working primary',
  },
  HoldfastSlotsUnassigned: {
    series: { ...node, 'redis_cluster_slots_assigned{@}': flat(16_000) },
    quiet: { ...otherNode, [`redis_cluster_slots_assigned{${other}}`]: flat(16_384) },
    at: '4m',
    only: group,
    summary: '384 slots of JOB have no owner',
  },
  HoldfastSlotsWithoutReplica: {
    series: { [owned]: flat(5461), 'redis_connected_slaves{@}': flat(0) },
    quiet: { 'redis_connected_slaves{@}': flat(1) },
    at: '7m',
    summary: 'The 5461 slots of a:1 of JOB have no replica',
  },
  HoldfastShardWithoutBackups: {
    series: { ...node, [owned]: flat(5461), [`holdfast_backup_status{${other}}`]: flat(1) },
    quiet: { 'holdfast_backup_status{@}': flat(1) },
    at: '17m',
    summary: 'The 5461 slots of a:1 of JOB have no backups',
  },
  HoldfastClusterNodeFailed: {
    series: { ...node, 'redis_cluster_nodes_fail{@}': flat(2) },
    quiet: { 'holdfast_cluster_node_info{@}': '_x480' },
    at: '7m',
    only: group,
    summary: '2 nodes of JOB have failed',
  },
  HoldfastClusterViewsDiffer: {
    series: {
      ...node,
      ...otherNode,
      'redis_cluster_known_nodes{@}': flat(1),
      [`redis_cluster_known_nodes{${other}}`]: flat(6),
    },
    quiet: { 'redis_cluster_known_nodes{@}': flat(6) },
    at: '12m',
    only: group,
    summary: 'Some nodes of JOB know 5 nodes fewer than others',
  },
  HoldfastSlotLeftOpen: {
    series: { 'holdfast_cluster_open_slots{@,direction="importing"}': flat(2), [owned]: flat(0) },
    quiet: { [owned]: rising(1) },
    at: '17m',
    labels: { direction: 'importing' },
    summary: 'a:1 of JOB has 2 slots left importing',
  },
  HoldfastMigrationFailed: {
    series: { [failedExports]: stepping(20) },
    quiet: { [failedExports]: flat(3) },
    at: '7m',
    labels: { operation: 'export', outcome: 'failed' },
    summary: 'A slot migration from a:1 of JOB has failed',
  },
  HoldfastMigrationStuck: {
    series: { 'holdfast_cluster_migrations{@,operation="export"}': flat(1), [owned]: flat(5461) },
    quiet: { [owned]: '5461-1x480' },
    at: '61m',
    labels: { operation: 'export' },
    summary: 'A slot migration from a:1 of JOB has run for an hour',
  },
  HoldfastShardFailover: {
    series: { [owned]: '0 0 0 0 5461+0x480', 'redis_instance_info{@,role="slave"}': '1 1 1 1 stale' },
    quiet: { 'redis_instance_info{@,role="slave"}': '_x480', [master]: flat(1) },
    at: '5m',
    summary: 'a:1 of JOB has become the primary of its shard',
  },
}

/** A node of a cluster with quorum writes, most of whose replies are redirects. */
function member(shard: string, role: string, slots: number, replicas: number, lease: number): Series {
  const labels = `namespace="n",job="JOB",instance="${shard}-${role}:1"`
  return {
    [`holdfast_build_info{${labels}}`]: flat(1),
    [`holdfast_cluster_node_info{${labels},shard_id="${shard}"}`]: flat(1),
    [`redis_instance_info{${labels},role="${role}"}`]: flat(1),
    [`redis_connected_slaves{${labels}}`]: flat(replicas),
    [`holdfast_cluster_slots_owned{${labels}}`]: flat(slots),
    [`redis_cluster_state{${labels}}`]: flat(1),
    [`redis_cluster_slots_assigned{${labels}}`]: flat(16_384),
    [`redis_cluster_slots_ok{${labels}}`]: flat(16_384),
    [`redis_cluster_known_nodes{${labels}}`]: flat(5),
    [`redis_commands_processed_total{${labels}}`]: rising(10),
    [`redis_errors_total{${labels},err="MOVED"}`]: rising(9),
    [`holdfast_quorum_members{${labels}}`]: flat(3),
    [`holdfast_quorum_lease_seconds{${labels}}`]: flat(lease),
  }
}

/** Two shards, and a spare primary without slots or replicas. */
export const healthyCluster: Series = {
  ...member('a', 'master', 8192, 1, 0.9),
  ...member('a', 'slave', 0, 0, 0),
  ...member('b', 'master', 8192, 1, 0.9),
  ...member('b', 'slave', 0, 0, 0),
  ...member('c', 'master', 0, 0, 0.9),
}

export const leaderlessShard: AlertCase = {
  series: { ...healthyCluster, ...member('b', 'master', 8192, 1, 0) },
  quiet: {},
  at: '3m',
  only: { ...group, shard_id: 'b' },
  summary: 'The sync set of JOB (shard b) has no leader',
}
