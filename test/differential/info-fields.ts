/*
 * Exceptions for INFO's fields: those that later versions than the real server's added, and those whose
 * changes no test can see, each with the reason. All others must exist, have the same kind of value as in
 * Redis, and change when they should.
 */

/** Fields that Redis 7.2 and 7.4 and Valkey 8 added, and that exist here. */
export const LATER_FIELDS = (
  'total_blocking_keys total_blocking_keys_on_nokey pubsub_clients watching_clients total_watched_keys ' +
  'allocator_muzzy mem_overhead_db_hashtable_rehashing expired_subkeys acl_access_denied_auth ' +
  'acl_access_denied_cmd acl_access_denied_key acl_access_denied_channel eventloop_cycles eventloop_duration_sum ' +
  'eventloop_duration_cmd_sum instantaneous_eventloop_cycles_per_sec instantaneous_eventloop_duration_usec ' +
  'client_query_buffer_limit_disconnections client_output_buffer_limit_disconnections listener0'
).split(' ')

const NO_CHILD = 'a snapshot has no child process'
const THREADS = 'I/O threads have tests of their own'
const NO_CLUSTER = 'these servers are not in cluster mode'
const FIXED = 'of the process or its configuration'
const HELD = 'a state that nothing here brings about: '

/** Numbers that do not change. */
export const CONSTANT: Record<string, string> = {
  allocator_muzzy: 'jemalloc only',
  module_fork_in_progress: 'there are no modules',
  module_fork_last_cow_size: 'there are no modules',
  used_cpu_sys_children: NO_CHILD,
  used_cpu_user_children: NO_CHILD,
  arch_bits: FIXED,
  configured_hz: FIXED,
  hz: FIXED,
  maxclients: FIXED,
  process_id: FIXED,
  redis_git_dirty: FIXED,
  redis_git_sha1: FIXED,
  repl_backlog_size: FIXED,
  tcp_port: FIXED,
  total_system_memory: FIXED,
  mem_capacity: FIXED,
  mem_limit: FIXED,
  mem_limit_given: FIXED,
  used_memory_startup: FIXED,
  cluster_connections: NO_CLUSTER,
  cluster_enabled: NO_CLUSTER,
  mem_cluster_links: NO_CLUSTER,
  acl_access_denied_tls_cert: `${HELD}a certificate that names no user`,
  tls_server_cert_expires_in_seconds: `${HELD}TLS`,
  tls_client_cert_expires_in_seconds: `${HELD}TLS`,
  tls_ca_cert_expires_in_seconds: `${HELD}TLS`,
  verify_in_progress: `${HELD}a comparison with replicas`,
  verify_last_time: `${HELD}a comparison with replicas`,
  evicted_clients: `${HELD}connections over maxmemory-clients`,
  client_buffer_budget: `${HELD}a deployment or a proxy`,
  throttled_requests: `${HELD}a budget for clients, and much output`,
  io_threaded_accept_processed: THREADS,
  ...(process.env.IO_THREADS
    ? {}
    : { io_threaded_reads_processed: THREADS, io_threaded_writes_processed: THREADS }),
  io_threads_active: THREADS,
  reply_buffer_expands: 'connections share one reply buffer, whose size is fixed',
  reply_buffer_shrinks: 'connections share one reply buffer, whose size is fixed',
  total_blocking_keys_on_nokey: 'XREADGROUP is to come',
  mem_overhead_db_hashtable_rehashing: 'a table grows by splitting segments: there is no second table',
  slave_expires_tracked_keys: 'keys of a writable replica expire as any others',
  async_loading: 'a full sync loads aside whatever repl-diskless-load says, and is no loading',
  eventloop_duration_aof_sum: 'threads write the append only file',
  unexpected_error_replies: `${HELD}an error in the stream of a primary`,
  skipped_commands: `${HELD}a primary with a type that we lack`,
  replica_divergences: `${HELD}an error in the stream of a primary`,
  aof_rewrites_consecutive_failures: `${HELD}a disk that fails`,
  rdb_last_load_keys_expired: `${HELD}a start with a file`,
  rdb_last_load_keys_skipped: `${HELD}a file with a type that we lack`,
  damage_found: `${HELD}a damaged file`,
  damage_unrepaired: `${HELD}a damaged file`,
  damage_withholds_data: `${HELD}a damaged file`,
  scrub_passes: `${HELD}minutes`,
  second_repl_offset: `${HELD}a change of roles`,
}

/** Numbers that change by themselves after some time, which no test waits for. */
export const BY_ITSELF = (
  'uptime_in_days uptime_in_seconds lru_clock server_time_usec used_cpu_sys used_cpu_user ' +
  'used_cpu_sys_main_thread used_cpu_user_main_thread instantaneous_ops_per_sec instantaneous_input_kbps ' +
  'instantaneous_output_kbps instantaneous_input_repl_kbps instantaneous_output_repl_kbps ' +
  'instantaneous_eventloop_cycles_per_sec instantaneous_eventloop_duration_usec rdb_last_save_time ' +
  'aof_last_rewrite_time_sec rdb_last_bgsave_time_sec total_net_repl_input_bytes ' +
  'mem_not_counted_for_evict mem_clients_normal mem_clients_slaves client_recent_max_output_buffer ' +
  'client_recent_max_input_buffer expire_cycle_cpu_milliseconds latest_fork_usec'
).split(' ')

/** Values of another kind than Redis's, with the reason. */
export const OTHER_KIND: Record<string, string> = {
  redis_git_sha1: 'the commit of this project',
}

/** Numbers about something that ends so soon, or depends so much on the disk, that a test may miss it. */
export const SELDOM_SEEN = (
  'aof_buffer_length mem_aof_buffer aof_rewrite_in_progress aof_current_rewrite_time_sec aof_delayed_fsync ' +
  'aof_pending_bio_fsync aof_pending_rewrite aof_rewrite_scheduled rdb_bgsave_in_progress ' +
  'rdb_current_bgsave_time_sec current_fork_perc current_save_keys_processed current_save_keys_total ' +
  'current_cow_peak current_cow_size current_cow_size_age rdb_last_cow_size aof_last_cow_size ' +
  'search_number_of_active_indexes_indexing health_disk_wait_ms health_ready health_ready_to_lead ' +
  'expired_stale_perc expired_time_cap_reached_count loading lazyfree_pending_objects ' +
  'active_defrag_running current_active_defrag_time io_threaded_total_prefetch_batches ' +
  'io_threaded_total_prefetch_entries health_sentinel_hellos health_disk_checks'
).split(' ')
