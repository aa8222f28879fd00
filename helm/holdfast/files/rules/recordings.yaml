# Written by `npm run grafana` from grafana/source; edit that.
groups:
  - name: "holdfast-recordings"
    rules:
      - record: "namespace_job:holdfast_primaries:sum"
        expr: |-
          sum by (namespace, job) (
            (redis_instance_info{role="master"} or 0 * redis_instance_info{role="slave"})
            and on (namespace, job, instance) holdfast_build_info
            unless on (namespace, job, instance) holdfast_cluster_node_info
          )
      - record: "instance:holdfast_shard:info"
        expr: |-
          group by (namespace, job, instance, shard_id) (holdfast_cluster_node_info)
          or on (namespace, job, instance) group by (namespace, job, instance) (holdfast_build_info)
      - record: "namespace_job_master:holdfast_ckquorum:min"
        expr: |-
          min by (namespace, job, master_name) (
            redis_sentinel_master_ckquorum_status
            and on (namespace, job, instance) holdfast_build_info
          )
      - record: "namespace_job_master:holdfast_primary_addresses:count"
        expr: |-
          count by (namespace, job, master_name) (
            count by (namespace, job, master_name, master_address) (
              redis_sentinel_master_config_epoch
              and on (namespace, job, instance) holdfast_build_info
            )
          )
      - record: "instance:holdfast_commands:rate5m"
        expr: |-
          rate(redis_commands_processed_total[5m])
          and on (namespace, job, instance) holdfast_build_info
      - record: "instance:holdfast_error_replies:ratio_rate5m"
        expr: |-
          sum without (err) (rate(redis_errors_total{err!~"MOVED|ASK"}[5m]))
          / (rate(redis_commands_processed_total[5m]) > 0)
          and on (namespace, job, instance) holdfast_build_info
      - record: "instance:holdfast_hits:ratio_rate5m"
        expr: |-
          rate(redis_keyspace_hits_total[5m])
          / (rate(redis_keyspace_hits_total[5m]) + rate(redis_keyspace_misses_total[5m]) > 0)
          and on (namespace, job, instance) holdfast_build_info
      - record: "instance:holdfast_evicted_keys:rate5m"
        expr: |-
          rate(redis_evicted_keys_total[5m])
          and on (namespace, job, instance) holdfast_build_info
      - record: "instance:holdfast_memory_used:ratio"
        expr: |-
          redis_memory_used_bytes / (redis_memory_max_bytes > 0)
          and on (namespace, job, instance) holdfast_build_info
      - record: "instance:holdfast_clients:ratio"
        expr: |-
          redis_connected_clients / redis_config_maxclients
          and on (namespace, job, instance) holdfast_build_info
      - record: "instance:holdfast_replication_lag_seconds:max"
        expr: "max without (slave_ip, slave_port) (holdfast_replication_lag_seconds)"
      - record: "instance:holdfast_replication_lag_bytes:max"
        expr: "max without (slave_ip, slave_port) (holdfast_replication_lag_bytes)"
      - record: "instance:holdfast_fsync_seconds:p99_5m"
        expr: "histogram_quantile(0.99, rate(holdfast_fsync_seconds_bucket[5m]))"
      - record: "instance:holdfast_aof_write_seconds:p99_5m"
        expr: "histogram_quantile(0.99, rate(holdfast_aof_write_seconds_bucket[5m]))"
      - record: "instance:holdfast_snapshot_start_seconds:p99_1h"
        expr: "histogram_quantile(0.99, rate(holdfast_snapshot_start_seconds_bucket[1h]))"
      - record: "instance:holdfast_event_loop_lag_seconds:p99_5m"
        expr: "histogram_quantile(0.99, rate(holdfast_event_loop_lag_seconds_bucket[5m]))"
      - record: "instance:holdfast_gc_pause_seconds:p99_5m"
        expr: "histogram_quantile(0.99, sum without (kind) (rate(holdfast_gc_pause_seconds_bucket[5m])))"
