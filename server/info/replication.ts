/** INFO replication, in Redis 7.2's order, and its metrics. */
import {
  counter,
  field,
  gauge,
  hundredths,
  type InfoField,
  metricOnly,
  rows,
} from '../../shared/info/field.ts'
import type { PrimaryLink } from '../replication/primary-link.ts'
import { type PrimaryInfo, type ReplicaInfo, wholeSeconds } from './replication-view.ts'
import type { Subject } from './subject.ts'

type Fields = readonly InfoField<Subject>[]

/** An info field of the link to our primary; missing on a primary, and unless `when` returns true. */
function ofLink<Value>(
  read: (link: PrimaryLink, primary: PrimaryInfo, subject: Subject) => Value,
  when: (link: PrimaryLink, primary: PrimaryInfo) => boolean = () => true,
): (subject: Subject) => Value | null {
  return subject => {
    const { primary, replication } = subject
    if (primary === null || !when(replication.link, primary)) return null
    return read(replication.link, primary, subject)
  }
}

const syncing = (_: PrimaryLink, { syncInProgress }: PrimaryInfo): boolean => syncInProgress
const up = (_: PrimaryLink, { linkUp }: PrimaryInfo): boolean => linkUp
const down = (_: PrimaryLink, { linkUp }: PrimaryInfo): boolean => !linkUp
const guarding = ({ guard }: PrimaryLink): boolean => guard.active

const primaryLabels = ({ host, port }: PrimaryInfo) => ({ master_host: host, master_port: String(port) })

/** Fields of a replica about its primary. */
const LINK: Fields = [
  field(
    'master_host',
    ofLink((_, { host }) => host),
  ),
  field(
    'master_port',
    ofLink((_, { port }) => port),
  ),
  field(
    'master_link_status',
    ofLink((_, { linkUp }) => (linkUp ? 'up' : 'down')),
  ),
  field(
    'master_last_io_seconds_ago',
    ofLink((_, { lastIoSecondsAgo }) => lastIoSecondsAgo),
  ),
  field(
    'master_sync_in_progress',
    ofLink((_, { syncInProgress }) => syncInProgress),
  ),
  field(
    'slave_read_repl_offset',
    ofLink(({ received }) => received),
  ),
  field(
    'slave_repl_offset',
    ofLink((_, { offset }) => offset),
  ),
  field(
    'master_sync_total_bytes',
    ofLink(({ progress }) => progress.total, syncing),
  ),
  field(
    'master_sync_read_bytes',
    ofLink(({ progress }) => progress.read, syncing),
  ),
  field(
    'master_sync_left_bytes',
    ofLink(({ progress: { total, read } }) => total - read, syncing),
  ),
  hundredths(
    'master_sync_perc',
    ofLink(({ progress: { total, read } }) => (total > 0 ? (read / total) * 100 : 0), syncing),
  ),
  field(
    'master_sync_last_io_seconds_ago',
    ofLink(({ lastIo }, _, { replication }) => wholeSeconds(replication.wiring.now() - lastIo), syncing),
  ),
  field(
    'master_link_down_since_seconds',
    ofLink(({ downSince }, _, { replication }) => {
      return downSince === 0 ? -1 : wholeSeconds(replication.wiring.now() - downSince)
    }, down),
  ),
  field(
    'master_link_up_since_seconds',
    ofLink(({ record }, _, s) => wholeSeconds(s.replication!.wiring.now() - record.upSince), up),
  ),
  field(
    'master_current_sync_attempts',
    ofLink(({ record }) => record.recentAttempts),
  ),
  field(
    'master_total_sync_attempts',
    ofLink(({ record }) => record.attempts),
  ),
  field(
    'total_disconnect_time_sec',
    ofLink(({ record }, _, s) => wholeSeconds(record.downMs(s.replication!.wiring.now()))),
  ),
  field(
    'master_lineage_guard',
    ofLink(({ guard }) => guard.active, guarding),
  ),
  field(
    'master_lineage_guard_against',
    ofLink(({ guard }) => guard.against, guarding),
  ),
  field(
    'master_lineage_guard_seconds_left',
    ofLink(({ guard }) => guard.secondsLeft, guarding),
  ),
  field(
    'master_diverged',
    ofLink((_, { divergedAt }) => divergedAt !== null || null),
  ),
  field(
    'master_diverged_command',
    ofLink((_, { divergedAt }) => divergedAt),
  ),
  field(
    'master_link_error',
    ofLink(({ address, phase, record: { failure } }) =>
      failure?.address === address && phase !== 'transfer' ? failure.reason : null,
    ),
  ),
  field(
    'master_sync_refused',
    ofLink((_, { syncRefused }) => syncRefused || null),
  ),
  field(
    'master_link_waits_for_disk',
    ofLink((_, { waitsForDisk }) => waitsForDisk || null),
  ),
  field(
    'slave_priority',
    // Priority 0 is the one reason not to promote that the sentinels of Redis and Valkey know too.
    ofLink((_, { divergedAt, syncRefused }, { server }) => {
      return divergedAt !== null || syncRefused ? 0 : server.settings.replicaPriority
    }),
  ),
  field(
    'slave_read_only',
    ofLink((_, { readOnly }) => readOnly),
  ),
  field(
    'replica_announced',
    ofLink((_, __, { server }) => server.store.bool('replica-announced')),
  ),
  rows<Subject, PrimaryInfo>({
    read: ({ primary }) => (primary === null ? [] : [primary]),
    labels: primaryLabels,
    metrics: [
      gauge('redis_master_link_up', '1 when the link with the primary is up.', p => Number(p.linkUp)),
      gauge('redis_master_last_io_seconds_ago', 'Seconds since the primary was heard; -1: no link.', p => {
        return p.lastIoSecondsAgo
      }),
      gauge('redis_master_sync_in_progress', '1 during the initial sync.', p => Number(p.syncInProgress)),
      gauge('redis_slave_repl_offset', 'Offset a replica has applied.', p => p.offset),
    ],
  }),
  rows<Subject, PrimaryInfo>({
    read: ({ primary }) => (primary === null ? [] : [primary]),
    labels: primary => ({ ...primaryLabels(primary), read_only: primary.readOnly ? '1' : '0' }),
    metrics: [gauge('redis_slave_info', 'Information about the replica, as labels.', () => 1)],
  }),
  rows<Subject, PrimaryInfo>({
    read: ({ primary, server }) => (primary === null || server.damage.withholdsData ? [] : [primary]),
    labels: ({ divergedAt }) => ({ command: divergedAt ?? '' }),
    metrics: [
      gauge(
        'holdfast_replica_diverged',
        '1 from a command that a replica could not apply to a full sync.',
        p => {
          return Number(p.divergedAt !== null)
        },
      ),
    ],
  }),
]

const PEERS = rows<Subject, ReplicaInfo>({
  read: ({ replicas }) => replicas,
  line: ({ ip, port, state, offset, lagSeconds }, index) => {
    return `slave${index}:ip=${ip},port=${port},state=${state},offset=${offset},lag=${lagSeconds}`
  },
  labels: ({ ip, port, state }) => ({ slave_ip: ip, slave_port: String(port), slave_state: state }),
  metrics: [
    gauge('redis_connected_slave_offset_bytes', 'Offset a replica acknowledged.', peer => peer.offset),
    gauge('redis_connected_slave_lag_seconds', 'Seconds since a replica last acknowledged.', peer => {
      return peer.lagSeconds < 0 ? null : peer.lagSeconds
    }),
  ],
})

/** Metrics under `holdfast_`, because the common exporter cannot have them. */
const LAG: Fields = [
  rows<Subject, { peer: ReplicaInfo; end: number }>({
    read: ({ replicas, server }) => replicas.map(peer => ({ peer, end: server.replicationLog.end })),
    labels: ({ peer: { ip, port } }) => ({ slave_ip: ip, slave_port: String(port) }),
    metrics: [
      gauge('holdfast_replication_lag_seconds', 'Seconds since a replica last acknowledged.', ({ peer }) => {
        return peer.lagSeconds < 0 ? null : peer.lagSeconds
      }),
      gauge('holdfast_replication_lag_bytes', 'Bytes a replica has not acknowledged.', ({ peer, end }) => {
        return Math.max(0, end - peer.offset)
      }),
    ],
  }),
  metricOnly(
    ({ server: { replicationLog, rates } }: Subject) => {
      const perSecond = rates.log.perSecond()
      const bytes = Math.max(replicationLog.keep, replicationLog.end - replicationLog.onDisk.start)
      return perSecond > 0 ? bytes / perSecond : null
    },
    gauge('holdfast_backlog_coverage_seconds', 'How long a replica may be away and still resume.'),
  ),
]

const active = ({ replication }: Subject): boolean => replication.backlogActive()

export const REPLICATION: Fields = [
  field('role', ({ replication }) => (replication.isReplica() ? 'slave' : 'master')),
  ...LINK,
  field(
    'connected_slaves',
    ({ replication }) => [...replication.primary.peers].filter(peer => !peer.isStandby).length,
    gauge('redis_connected_slaves', 'Replicas connected.'),
  ),
  field('min_slaves_good_slaves', ({ server, replication }) => {
    return server.settings.minReplicasToWrite > 0 ? replication.goodReplicas() : null
  }),
  PEERS,
  field('master_failover_state', ({ replication }) => replication.failover.state),
  field('master_replid', ({ replication }) => replication.history.id),
  field('master_replid2', ({ replication }) => replication.history.secondId),
  field(
    'master_repl_offset',
    ({ server }) => server.replicationLog.end,
    gauge('redis_master_repl_offset', 'Offset of the replication log.'),
  ),
  field(
    'second_repl_offset',
    ({ replication }) => replication.history.secondOffset,
    gauge('redis_second_repl_offset', 'Offset up to which the second replication ID holds; -1: none.'),
  ),
  field('repl_backlog_active', active, gauge('redis_repl_backlog_is_active', '1 when there is a backlog.')),
  field(
    'repl_backlog_size',
    ({ server }) => server.settings.replBacklogSizeBytes,
    gauge('redis_replication_backlog_bytes', 'Size of the backlog, bytes.'),
  ),
  field(
    'repl_backlog_first_byte_offset',
    subject => (active(subject) ? subject.server.replicationLog.start + 1 : 0),
    gauge('redis_repl_backlog_first_byte_offset', 'First offset in the backlog.'),
  ),
  field(
    'repl_backlog_histlen',
    subject => (active(subject) ? subject.server.replicationLog.length() : 0),
    gauge('redis_repl_backlog_history_bytes', 'Bytes held in the backlog.'),
  ),
  // A sentinel may meet a primary where it knew a replica, and has to know whether that one may stay.
  field('holdfast_replica_priority', ({ server }) => {
    return server.keyspace.state.isReplica ? null : server.settings.replicaPriority
  }),
  metricOnly(
    ({ server }) => server.settings.replicaPriority,
    gauge('redis_slave_priority', 'The replica-priority directive.'),
  ),
  ...LAG,
  field('authority_state', ({ server }) => server.authority.state),
  field('authority_reason', ({ server }) => server.authority.reason),
]

/** Listed among the totals of INFO stats. */
export const SYNCS: Fields = [
  field(
    'sync_full',
    ({ server }) => server.stats.syncFull,
    gauge('redis_replica_resyncs_full', 'Full synchronisations given to replicas.'),
  ),
  field(
    'sync_partial_ok',
    ({ server }) => server.stats.syncPartialOk,
    gauge('redis_replica_partial_resync_accepted', 'Partial resyncs accepted.'),
  ),
  field(
    'sync_partial_err',
    ({ server }) => server.stats.syncPartialErr,
    gauge('redis_replica_partial_resync_denied', 'Partial resyncs refused.'),
  ),
  field(
    'skipped_commands',
    ({ server }) => server.stats.skippedCommands,
    counter('holdfast_skipped_commands_total', 'Commands left out under skip-unsupported-keys.'),
  ),
  field(
    'replica_divergences',
    ({ server }) => server.stats.divergences,
    counter(
      'holdfast_replica_divergences_total',
      "Times that a replica could not apply its primary's stream.",
    ),
  ),
]
