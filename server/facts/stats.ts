/** INFO stats and debug: totals since the start or CONFIG RESETSTAT, and current rates. */
import { denialFacts } from '../../shared/facts/denials.ts'
import { counter, type Fact, fact, gauge, hundredths, metricOnly } from '../../shared/facts/fact.ts'
import type { KeyspaceState } from '../keyspace/keyspace-state.ts'
import { SYNCS } from './replication.ts'
import type { Subject } from './subject.ts'

type Facts = readonly Fact<Subject>[]

const TRAFFIC: Facts = [
  fact(
    'total_connections_received',
    s => s.server.stats.connections,
    counter('redis_connections_received_total', 'Connections accepted.'),
  ),
  fact(
    'total_commands_processed',
    s => s.server.stats.commands,
    counter('redis_commands_processed_total', 'Commands run.'),
  ),
  fact('instantaneous_ops_per_sec', s => Math.floor(s.server.rates.commands.perSecond())),
  fact(
    'total_net_input_bytes',
    ({ server: { stats } }) => stats.netIn + stats.netReplIn,
    counter('redis_net_input_bytes_total', 'Bytes received.'),
  ),
  fact(
    'total_net_output_bytes',
    ({ server: { stats } }) => stats.netOut + stats.netReplOut,
    counter('redis_net_output_bytes_total', 'Bytes sent.'),
  ),
  fact('total_net_repl_input_bytes', s => s.server.stats.netReplIn),
  fact('total_net_repl_output_bytes', s => s.server.stats.netReplOut),
  hundredths('instantaneous_input_kbps', s => s.server.rates.netIn.perSecond() / 1024),
  hundredths('instantaneous_output_kbps', s => s.server.rates.netOut.perSecond() / 1024),
  hundredths('instantaneous_input_repl_kbps', s => s.server.rates.replIn.perSecond() / 1024),
  hundredths('instantaneous_output_repl_kbps', s => s.server.rates.replOut.perSecond() / 1024),
  fact(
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

const KEYS: Facts = [
  fact(
    'expired_keys',
    s => s.server.keyspace.state.expired,
    counter('redis_expired_keys_total', 'Keys deleted because their time was over.'),
  ),
  // Redis has this field since 7.4, together with the expiry of fields.
  fact(
    'expired_subkeys',
    s => s.server.keyspace.state.expiredFields,
    counter('redis_expired_subkeys_total', 'Fields of hashes deleted because their time was over.'),
  ),
  fact('expired_keys_active', s => s.server.keyspace.state.expiredActively),
  fact('expired_subkeys_active', s => s.server.keyspace.state.expiredFieldsActively),
  // Valkey's name for the same number.
  fact('expired_fields', s => s.server.keyspace.state.expiredFields),
  hundredths(
    'expired_stale_perc',
    s => s.server.keyspace.state.expiredStalePercent,
    gauge('redis_expired_stale_percentage', 'Keys whose time is over and that still take memory, percent.'),
  ),
  fact(
    'expired_time_cap_reached_count',
    s => s.server.keyspace.state.expiredTimeCapReached,
    gauge('redis_expired_time_cap_reached_total', 'Times expiry had more to do than it may at once.'),
  ),
  fact('expire_cycle_cpu_milliseconds', s => Math.floor(s.server.stats.expireCycleUsec / 1000)),
  fact(
    'evicted_keys',
    s => s.server.keyspace.state.evicted,
    counter('redis_evicted_keys_total', 'Keys evicted to stay under maxmemory.'),
  ),
  fact('evicted_clients', s => s.server.stats.evictedClients),
  fact('evicted_scripts', s => s.scripts.evicted),
  fact('total_eviction_exceeded_time', s => s.server.keyspace.state.exceededMs + exceeded(s)),
  fact('current_eviction_exceeded_time', exceeded),
  fact(
    'keyspace_hits',
    s => s.server.keyspace.state.hits,
    counter('redis_keyspace_hits_total', 'Look-ups that found the key.'),
  ),
  fact(
    'keyspace_misses',
    s => s.server.keyspace.state.misses,
    counter('redis_keyspace_misses_total', 'Look-ups that found no key.'),
  ),
]

const CHANNELS: Facts = [
  fact(
    'pubsub_channels',
    s => s.context.pubsub.channelNames().size,
    gauge('redis_pubsub_channels', 'Channels with subscribers.'),
  ),
  fact(
    'pubsub_patterns',
    s => s.context.pubsub.numpat(),
    gauge('redis_pubsub_patterns', 'Patterns with subscribers.'),
  ),
  fact('pubsubshard_channels', s => s.context.pubsub.shardChannelNames().size),
]

const UPKEEP: Facts = [
  fact(
    'latest_fork_usec',
    s => s.server.stats.latestForkUsec,
    gauge('redis_latest_fork_usec', 'Pause that started the latest snapshot (no fork), microseconds.'),
    gauge(
      'redis_latest_fork_seconds',
      'Pause that started the latest snapshot (no fork), seconds.',
      (microseconds: number) => microseconds * 1e-6,
    ),
  ),
  fact('total_forks', s => s.server.stats.totalForks),
  fact(
    'migrate_cached_sockets',
    s => s.context.node.migrations.sockets,
    gauge('redis_migrate_cached_sockets_total', 'Connections kept open for MIGRATE.'),
  ),
  fact(
    'slave_expires_tracked_keys',
    s => s.server.keyspace.ownDated(),
    gauge('redis_slave_expires_tracked_keys', 'Keys with an expiry that clients wrote to this replica.'),
  ),
  fact('active_defrag_hits', s => defrag(s).hits, gauge('redis_defrag_hits', 'Blocks moved by compaction.')),
  fact(
    'active_defrag_misses',
    s => defrag(s).misses,
    gauge('redis_defrag_misses', 'Blocks looked at and left.'),
  ),
  fact(
    'active_defrag_key_hits',
    s => defrag(s).keyHits,
    gauge('redis_defrag_key_hits', 'Keys of which compaction moved a block.'),
  ),
  fact(
    'active_defrag_key_misses',
    s => defrag(s).keyMisses,
    gauge('redis_defrag_key_misses', 'Keys looked at and left.'),
  ),
  fact('total_active_defrag_time', s => Math.floor(defrag(s).ms + passMs(s))),
  fact('current_active_defrag_time', s => Math.floor(passMs(s))),
]

function defrag({ server }: Subject): KeyspaceState['defrag'] {
  return server.keyspace.state.defrag
}

/** For how long the running pass of compaction has been under way. */
function passMs({ server }: Subject): number {
  const { compaction, state } = server.keyspace
  return compaction.running ? Math.max(0, state.now - state.defrag.since) : 0
}

const TRACKING: Facts = [
  fact(
    'tracking_total_keys',
    s => s.server.tracking.keys,
    gauge('redis_tracking_total_keys', 'Keys tracked for clients.'),
  ),
  fact(
    'tracking_total_items',
    s => s.server.tracking.items(),
    gauge('redis_tracking_total_items', 'Clients by tracked key.'),
  ),
  fact(
    'tracking_total_prefixes',
    s => s.server.tracking.prefixCount,
    gauge('redis_tracking_total_prefixes', 'Prefixes broadcast.'),
  ),
]

const REPLIES: Facts = [
  fact(
    'unexpected_error_replies',
    s => s.server.stats.unexpectedErrors,
    counter('redis_unexpected_error_replies', "Errors in the primary's stream or the append only file."),
  ),
  fact(
    'total_error_replies',
    s => s.server.stats.errorReplies,
    counter('redis_total_error_replies', 'Error replies.'),
  ),
  fact(
    'dump_payload_sanitizations',
    s => s.server.stats.payloadChecks,
    counter('redis_dump_payload_sanitizations', 'Deep checks of values that clients sent (RESTORE).'),
  ),
  fact(
    'total_reads_processed',
    s => s.server.stats.reads,
    counter('redis_total_reads_processed', 'Reads from connections.'),
  ),
  fact(
    'total_writes_processed',
    s => s.server.stats.writes,
    counter('redis_total_writes_processed', 'Writes to connections.'),
  ),
  fact(
    'io_threaded_reads_processed',
    () => 0,
    counter('redis_io_threaded_reads_processed', 'Reads by threads that serve connections.'),
  ),
  fact(
    'io_threaded_writes_processed',
    () => 0,
    counter('redis_io_threaded_writes_processed', 'Writes by threads that serve connections.'),
  ),
  fact('reply_buffer_shrinks', () => 0),
  fact('reply_buffer_expands', () => 0),
  fact('client_query_buffer_limit_disconnections', s => s.server.stats.queryBufferDrops),
  fact('client_output_buffer_limit_disconnections', s => s.server.stats.outputBufferDrops),
]

const LOOP: Facts = [
  fact('eventloop_cycles', s => s.server.stats.loopCycles),
  fact('eventloop_duration_sum', s => Math.round(s.server.stats.loopUsec)),
  fact('eventloop_duration_cmd_sum', s => Math.round(s.server.stats.loopCommandUsec)),
  fact('instantaneous_eventloop_cycles_per_sec', s => Math.floor(s.server.rates.loopCycles.perSecond())),
  fact('instantaneous_eventloop_duration_usec', s => Math.floor(s.server.rates.loopUsec.perSecond())),
]

const ACCESS: Facts = denialFacts(s => s.server.host.users.log)

const SLOW_LOG: Facts = [
  fact('slowlog_commands_count', s => s.server.stats.slowCalls),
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

export const STATS: Facts = [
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

export const DEBUG: Facts = [
  // Threads write the append only file, not the event loop.
  fact('eventloop_duration_aof_sum', () => 0),
  fact('eventloop_duration_cron_sum', s => Math.round(s.server.stats.cronUsec)),
  fact('eventloop_duration_max', s => Math.round(s.server.stats.loopUsecMax)),
  fact('eventloop_cmd_per_cycle_max', s => s.server.stats.loopCommandsMax),
]
