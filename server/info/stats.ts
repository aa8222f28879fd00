/** INFO stats and debug: totals since the start or CONFIG RESETSTAT, and current rates. */
import { denialFields } from '../../shared/info/denials.ts'
import { counter, field, gauge, hundredths, type InfoField, metricOnly } from '../../shared/info/field.ts'
import type { KeyspaceState } from '../keyspace/keyspace-state.ts'
import { SYNCS } from './replication.ts'
import type { Subject } from './subject.ts'
import { THREADED_WORK } from './threads.ts'

type Fields = readonly InfoField<Subject>[]

const TRAFFIC: Fields = [
  field(
    'total_connections_received',
    s => s.server.stats.connections,
    counter('redis_connections_received_total', 'Connections accepted.'),
  ),
  field(
    'total_commands_processed',
    s => s.server.stats.commands,
    counter('redis_commands_processed_total', 'Commands run.'),
  ),
  field('instantaneous_ops_per_sec', s => Math.floor(s.server.rates.commands.perSecond())),
  field(
    'total_net_input_bytes',
    ({ server: { stats } }) => stats.netIn + stats.netReplIn,
    counter('redis_net_input_bytes_total', 'Bytes received.'),
  ),
  field(
    'total_net_output_bytes',
    ({ server: { stats } }) => stats.netOut + stats.netReplOut,
    counter('redis_net_output_bytes_total', 'Bytes sent.'),
  ),
  field('total_net_repl_input_bytes', s => s.server.stats.netReplIn),
  field('total_net_repl_output_bytes', s => s.server.stats.netReplOut),
  hundredths('instantaneous_input_kbps', s => s.server.rates.netIn.perSecond() / 1024),
  hundredths('instantaneous_output_kbps', s => s.server.rates.netOut.perSecond() / 1024),
  hundredths('instantaneous_input_repl_kbps', s => s.server.rates.replIn.perSecond() / 1024),
  hundredths('instantaneous_output_repl_kbps', s => s.server.rates.replOut.perSecond() / 1024),
  field(
    'rejected_connections',
    s => s.server.stats.rejectedConnections,
    counter('redis_rejected_connections_total', 'Connections refused by maxclients.'),
  ),
]

/** How long memory has exceeded its limit, ms; 0 when it does not. */
const exceeded = ({ server }: Subject): number => {
  const { exceededSince, now } = server.keyspace.state
  return exceededSince === 0 ? 0 : now - exceededSince
}

const KEYS: Fields = [
  field(
    'expired_keys',
    s => s.server.keyspace.state.expired,
    counter('redis_expired_keys_total', 'Keys deleted because their time was over.'),
  ),
  // Redis has this field since 7.4, together with the expiry of fields.
  field(
    'expired_subkeys',
    s => s.server.keyspace.state.expiredFields,
    counter('redis_expired_subkeys_total', 'Fields of hashes deleted because their time was over.'),
  ),
  field('blessed_keys', s => s.server.keyspace.databases.reduce((sum, db) => sum + db.table.blessed, 0)),
  field('expired_keys_active', s => s.server.keyspace.state.expiredActively),
  field('expired_subkeys_active', s => s.server.keyspace.state.expiredFieldsActively),
  // Valkey's name for the same number.
  field('expired_fields', s => s.server.keyspace.state.expiredFields),
  hundredths(
    'expired_stale_perc',
    s => s.server.keyspace.state.expiredStalePercent,
    gauge('redis_expired_stale_percentage', 'Keys whose time is over and that still take memory, percent.'),
  ),
  field(
    'expired_time_cap_reached_count',
    s => s.server.keyspace.state.expiredTimeCapReached,
    counter('redis_expired_time_cap_reached_total', 'Times expiry had more to do than it may at once.'),
  ),
  field('expire_cycle_cpu_milliseconds', s => Math.floor(s.server.stats.expireCycleUsec / 1000)),
  field(
    'evicted_keys',
    s => s.server.keyspace.state.evicted,
    counter('redis_evicted_keys_total', 'Keys evicted to stay under maxmemory.'),
  ),
  field(
    'evicted_clients',
    s => s.server.stats.evictedClients,
    counter('holdfast_evicted_clients_total', 'Clients closed because all together held too much memory.'),
  ),
  field(
    'throttled_requests',
    s => s.server.stats.throttledRequests,
    counter('holdfast_throttled_requests_total', 'Times that a request has waited for room for its output.'),
  ),
  field('evicted_scripts', s => s.scripts.evicted),
  field('total_eviction_exceeded_time', s => s.server.keyspace.state.exceededMs + exceeded(s)),
  field('current_eviction_exceeded_time', exceeded),
  field(
    'keyspace_hits',
    s => s.server.keyspace.state.hits,
    counter('redis_keyspace_hits_total', 'Look-ups that found the key.'),
  ),
  field(
    'keyspace_misses',
    s => s.server.keyspace.state.misses,
    counter('redis_keyspace_misses_total', 'Look-ups that found no key.'),
  ),
]

const CHANNELS: Fields = [
  field(
    'pubsub_channels',
    s => s.context.pubsub.channelNames().size,
    gauge('redis_pubsub_channels', 'Channels with subscribers.'),
  ),
  field(
    'pubsub_patterns',
    s => s.context.pubsub.numpat(),
    gauge('redis_pubsub_patterns', 'Patterns with subscribers.'),
  ),
  field('pubsubshard_channels', s => s.context.pubsub.shardChannelNames().size),
]

const UPKEEP: Fields = [
  field(
    'latest_fork_usec',
    s => s.server.stats.latestForkUsec,
    gauge('redis_latest_fork_usec', 'Pause that started the latest snapshot (no fork), microseconds.'),
    gauge(
      'redis_latest_fork_seconds',
      'Pause that started the latest snapshot (no fork), seconds.',
      (microseconds: number) => microseconds * 1e-6,
    ),
  ),
  field('total_forks', s => s.server.stats.totalForks),
  field(
    'migrate_cached_sockets',
    s => s.context.node.migrations.sockets,
    gauge('redis_migrate_cached_sockets_total', 'Connections kept open for MIGRATE.'),
  ),
  field(
    'slave_expires_tracked_keys',
    s => s.server.keyspace.replicaKeysWithExpire(),
    gauge('redis_slave_expires_tracked_keys', 'Keys with an expiry that clients wrote to this replica.'),
  ),
  field('active_defrag_hits', s => defrag(s).hits, gauge('redis_defrag_hits', 'Blocks moved by compaction.')),
  field(
    'active_defrag_misses',
    s => defrag(s).misses,
    gauge('redis_defrag_misses', 'Blocks looked at and left.'),
  ),
  field(
    'active_defrag_key_hits',
    s => defrag(s).keyHits,
    gauge('redis_defrag_key_hits', 'Keys of which compaction moved a block.'),
  ),
  field(
    'active_defrag_key_misses',
    s => defrag(s).keyMisses,
    gauge('redis_defrag_key_misses', 'Keys looked at and left.'),
  ),
  field('total_active_defrag_time', s => Math.floor(defrag(s).ms + passMs(s))),
  field('current_active_defrag_time', s => Math.floor(passMs(s))),
]

function defrag({ server }: Subject): KeyspaceState['defrag'] {
  return server.keyspace.state.defrag
}

/** For how long the running pass of compaction has been under way. */
function passMs({ server }: Subject): number {
  const { compaction, state } = server.keyspace
  return compaction.running ? Math.max(0, state.now - state.defrag.since) : 0
}

const TRACKING: Fields = [
  field(
    'tracking_total_keys',
    s => s.server.tracking.keys,
    gauge('redis_tracking_total_keys', 'Keys tracked for clients.'),
  ),
  field(
    'tracking_total_items',
    s => s.server.tracking.items(),
    gauge('redis_tracking_total_items', 'Clients by tracked key.'),
  ),
  field(
    'tracking_total_prefixes',
    s => s.server.tracking.prefixCount,
    gauge('redis_tracking_total_prefixes', 'Prefixes broadcast.'),
  ),
]

const REPLIES: Fields = [
  field(
    'unexpected_error_replies',
    s => s.server.stats.unexpectedErrors,
    counter('redis_unexpected_error_replies', "Errors in the primary's stream or the append only file."),
  ),
  field(
    'total_error_replies',
    s => s.server.stats.errorReplies,
    counter('redis_total_error_replies', 'Error replies.'),
  ),
  field(
    'dump_payload_sanitizations',
    s => s.server.stats.payloadChecks,
    counter('redis_dump_payload_sanitizations', 'Deep checks of values that clients sent (RESTORE).'),
  ),
  field(
    'total_reads_processed',
    s => s.server.stats.reads,
    counter('redis_total_reads_processed', 'Reads from connections.'),
  ),
  field(
    'total_writes_processed',
    s => s.server.stats.writes,
    counter('redis_total_writes_processed', 'Writes to connections.'),
  ),
  field(
    'io_threaded_reads_processed',
    s => s.server.stats.threadedReads,
    counter('redis_io_threaded_reads_processed', 'Reads by threads that serve connections.'),
  ),
  field(
    'io_threaded_writes_processed',
    s => s.server.stats.threadedWrites,
    counter('redis_io_threaded_writes_processed', 'Writes by threads that serve connections.'),
  ),
  ...THREADED_WORK,
  field('reply_buffer_shrinks', () => 0),
  field('reply_buffer_expands', () => 0),
  field('client_query_buffer_limit_disconnections', s => s.server.stats.queryBufferDrops),
  field('client_output_buffer_limit_disconnections', s => s.server.stats.outputBufferDrops),
]

const LOOP: Fields = [
  field('eventloop_cycles', s => s.server.stats.loopCycles),
  field('eventloop_duration_sum', s => Math.round(s.server.stats.loopUsec)),
  field('eventloop_duration_cmd_sum', s => Math.round(s.server.stats.loopCommandUsec)),
  field('instantaneous_eventloop_cycles_per_sec', s => Math.floor(s.server.rates.loopCycles.perSecond())),
  field('instantaneous_eventloop_duration_usec', s => Math.floor(s.server.rates.loopUsec.perSecond())),
]

const ACCESS: Fields = denialFields(s => s.server.host.users.log)

const SLOW_LOG: Fields = [
  field('slowlog_commands_count', s => s.server.stats.slowCalls),
  hundredths('slowlog_commands_time_ms_max', s => s.server.stats.slowestUsec / 1000),
  hundredths('slowlog_commands_time_ms_sum', s => s.server.stats.slowUsec / 1000),
  metricOnly(
    s => s.server.callLogs.slow.entries.length,
    gauge('redis_slowlog_length', 'Entries in the slow log.'),
  ),
  metricOnly(
    s => Math.max(0, s.server.callLogs.slow.lastId),
    gauge('redis_slowlog_last_id', 'ID of the latest entry of the slow log.'),
  ),
  metricOnly(
    s => s.server.callLogs.slow.lastValue / 1e6,
    gauge('redis_last_slow_execution_duration_seconds', 'Duration of the latest slow command, seconds.'),
  ),
]

export const STATS: Fields = [
  ...TRAFFIC,
  ...SYNCS,
  ...KEYS,
  ...CHANNELS,
  ...UPKEEP,
  ...TRACKING,
  ...REPLIES,
  ...LOOP,
  ...ACCESS,
  ...SLOW_LOG,
]

export const DEBUG: Fields = [
  // Threads write the append only file, not the event loop.
  field('eventloop_duration_aof_sum', () => 0),
  field('eventloop_duration_cron_sum', s => Math.round(s.server.stats.cronUsec)),
  field('eventloop_duration_max', s => Math.round(s.server.stats.loopUsecMax)),
  field('eventloop_cmd_per_cycle_max', s => s.server.stats.loopCommandsMax),
]
