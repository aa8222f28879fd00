/**
 * What INFO and ACL CAT of Redis 8.8 and Valkey 9.1 show and ours do not, with the reasons. commands.md is
 * made from these lists, and test/differential/peers checks them against both peers, in both directions.
 */
import { wordsOf } from '../shared/bytes/ascii.ts'

export interface Absent {
  readonly names: readonly string[]
  readonly reason: string
}

const because = (reason: string, names: string): Absent => ({ reason, names: wordsOf(names) })

/** `N` stands for a number, `*` for a name; `line.part` is a part of a line such as `db0:keys=1,...`. */
export const ABSENT_INFO: readonly Absent[] = [
  because(
    'Clients would take the server for Valkey; see `holdfast_version`.',
    'server_name valkey_version valkey_release_stage',
  ),
  because(
    'I/O threads own their connections for good and free no values; the link to the primary has none.',
    `master_client_io_thread slaveN.thread io_threaded_freed_objects io_threaded_poll_processed`,
  ),
  because(
    'They describe the event loop of the peers; see `eventloop_cycles` and `eventloop_duration_sum`.',
    `clients_hz active_clients used_active_time_main_thread eventloop_cycles_with_clients_processing
    total_client_processing_events avg_pipeline_length avg_pipeline_length_sum avg_pipeline_length_cnt`,
  ),
  because(
    'Of the atomic slot migrations of Redis and Valkey.',
    `mem_cluster_slot_import mem_cluster_slot_export mem_cluster_slot_migration_input_buffer
    mem_cluster_slot_migration_input_buffer_peak mem_cluster_slot_migration_output_buffer
    slot_migration_fork_in_progress total_net_cluster_slot_import_bytes total_net_cluster_slot_export_bytes`,
  ),
  because(
    'A full sync uses one connection, so a replica buffers no stream beside it.',
    `mem_replicas_repl_buffer mem_replica_full_sync_buffer replicas_waiting_psync replicas_repl_buffer_size
    replicas_repl_buffer_peak replica_full_sync_buffer_size replica_full_sync_buffer_peak slaveN.type`,
  ),
  because(
    'There is one engine for scripts; see `used_memory_vm_total`.',
    'engine_N engines_count engines_total_used_memory engines_total_memory_overhead',
  ),
  because('Histograms of sizes would cost every write; the control port lists big keys.', 'dbN_distrib_*'),
  because(
    'Clients read these lines by position, in the form of Redis 7.2.',
    `dbN.keys_with_volatile_items cmdstat_*.slowlog_count cmdstat_*.slowlog_time_ms_sum
    cmdstat_*.slowlog_time_ms_max`,
  ),
  because(
    'Not measured; see `used_memory_peak`, `mem_clients_normal`, `rdb_last_bgsave_status` and `expired_subkeys`.',
    `used_memory_peak_time mem_clients_normal_shared mem_clients_normal_unshared rdb_saves_consecutive_failures
    expired_keys_with_volatile_items_stale_perc`,
  ),
]

/** Fields of a server that the peers' sentinels show too, and ours does not. */
export const ABSENT_SENTINEL_INFO: readonly Absent[] = [
  because(
    'A sentinel has no keys, replicas, scripts or slow log, and no pauses.',
    `watching_clients total_watched_keys total_blocking_keys total_blocking_keys_on_nokey paused_reason
    paused_actions paused_timeout_milliseconds total_net_repl_input_bytes total_net_repl_output_bytes
    instantaneous_input_repl_kbps instantaneous_output_repl_kbps sync_full sync_partial_ok sync_partial_err
    expired_keys expired_keys_active expired_fields expired_subkeys expired_subkeys_active expired_stale_perc
    expired_time_cap_reached_count expire_cycle_cpu_milliseconds evicted_keys evicted_clients evicted_scripts
    total_eviction_exceeded_time current_eviction_exceeded_time keyspace_hits keyspace_misses latest_fork_usec
    total_forks migrate_cached_sockets slave_expires_tracked_keys active_defrag_hits active_defrag_misses
    active_defrag_key_hits active_defrag_key_misses total_active_defrag_time current_active_defrag_time
    tracking_total_keys tracking_total_items tracking_total_prefixes dump_payload_sanitizations
    slowlog_commands_count slowlog_commands_time_ms_max slowlog_commands_time_ms_sum`,
  ),
  because(
    'Only servers report them.',
    `io_threaded_accept_processed io_threaded_total_prefetch_batches io_threaded_total_prefetch_entries
    atomicvar_api gcc_version availability_zone listenerN client_query_buffer_limit_disconnections
    client_output_buffer_limit_disconnections reply_buffer_shrinks reply_buffer_expands eventloop_cycles
    eventloop_duration_sum eventloop_duration_cmd_sum instantaneous_eventloop_cycles_per_sec
    instantaneous_eventloop_duration_usec used_cpu_sys_main_thread used_cpu_user_main_thread`,
  ),
]

/** `@category`, or `@category:command` for a command that we have and that is not in that category here. */
export const ABSENT_CATEGORIES: readonly Absent[] = [
  because(
    'As in Redis 7.2: users with `-@blocking` keep these commands.',
    '@blocking:wait @blocking:waitaof',
  ),
  because('It is in `@fast`, as in Valkey 8.', '@slow:client|capa'),
]
