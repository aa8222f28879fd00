/*
 * Expressions that alerts and other people's dashboards would compute repeatedly, with names as Prometheus
 * recommends.
 */
import { type Group, ours, type Recording, target, unlessCluster } from './rule.ts'

const p99 = (histogram: string, window: string, without = '') => {
  const rate = `rate(${histogram}_bucket[${window}])`
  return `histogram_quantile(0.99, ${without === '' ? rate : `sum without (${without}) (${rate})`})`
}

export const recordings: Group<Recording>[] = [
  {
    name: 'holdfast-recordings',
    rules: [
      {
        // 0 when there are only replicas; no value when there is no server at all, nor for a cluster.
        record: 'namespace_job:holdfast_primaries:sum',
        expr:
          'sum by (namespace, job) (\n  (redis_instance_info{role="master"} or 0 * redis_instance_info{role="slave"})\n' +
          `  and on (${target}) holdfast_build_info\n  ${unlessCluster}\n)`,
      },
      {
        // 1 for every process, with the label shard_id on the nodes of a cluster.
        record: 'instance:holdfast_shard:info',
        expr:
          `group by (${target}, shard_id) (holdfast_cluster_node_info)\n` +
          `or on (${target}) group by (${target}) (holdfast_build_info)`,
      },
      {
        record: 'namespace_job_master:holdfast_ckquorum:min',
        expr: `min by (namespace, job, master_name) (\n  ${ours('redis_sentinel_master_ckquorum_status').replace('\n', '\n  ')}\n)`,
      },
      {
        record: 'namespace_job_master:holdfast_primary_addresses:count',
        expr:
          'count by (namespace, job, master_name) (\n  count by (namespace, job, master_name, master_address) (\n' +
          '    redis_sentinel_master_config_epoch\n    and on (namespace, job, instance) holdfast_build_info\n  )\n)',
      },
      {
        record: 'instance:holdfast_commands:rate5m',
        expr: ours('rate(redis_commands_processed_total[5m])'),
      },
      {
        record: 'instance:holdfast_error_replies:ratio_rate5m',
        expr: ours(
          // The redirects of a cluster are no failures.
          'sum without (err) (rate(redis_errors_total{err!~"MOVED|ASK"}[5m]))\n' +
            '/ (rate(redis_commands_processed_total[5m]) > 0)',
        ),
      },
      {
        record: 'instance:holdfast_hits:ratio_rate5m',
        expr: ours(
          'rate(redis_keyspace_hits_total[5m])\n' +
            '/ (rate(redis_keyspace_hits_total[5m]) + rate(redis_keyspace_misses_total[5m]) > 0)',
        ),
      },
      {
        record: 'instance:holdfast_evicted_keys:rate5m',
        expr: ours('rate(redis_evicted_keys_total[5m])'),
      },
      {
        record: 'instance:holdfast_memory_used:ratio',
        expr: ours('redis_memory_used_bytes / (redis_memory_max_bytes > 0)'),
      },
      {
        record: 'instance:holdfast_clients:ratio',
        expr: ours('redis_connected_clients / redis_config_maxclients'),
      },
      {
        record: 'instance:holdfast_replication_lag_seconds:max',
        expr: 'max without (slave_ip, slave_port) (holdfast_replication_lag_seconds)',
      },
      {
        record: 'instance:holdfast_replication_lag_bytes:max',
        expr: 'max without (slave_ip, slave_port) (holdfast_replication_lag_bytes)',
      },
      { record: 'instance:holdfast_fsync_seconds:p99_5m', expr: p99('holdfast_fsync_seconds', '5m') },
      { record: 'instance:holdfast_aof_write_seconds:p99_5m', expr: p99('holdfast_aof_write_seconds', '5m') },
      {
        record: 'instance:holdfast_snapshot_start_seconds:p99_1h',
        expr: p99('holdfast_snapshot_start_seconds', '1h'),
      },
      {
        record: 'instance:holdfast_event_loop_lag_seconds:p99_5m',
        expr: p99('holdfast_event_loop_lag_seconds', '5m'),
      },
      {
        record: 'instance:holdfast_gc_pause_seconds:p99_5m',
        expr: p99('holdfast_gc_pause_seconds', '5m', 'kind'),
      },
    ],
  },
]
