/*
 * For every alert: series for which it fires, its text, and which of the series must change so that it does
 * not fire. There is a sample every 15 seconds. `@` in a name stands for the labels of one process, `JOB` in
 * a text for its job: every case has its own job, so that one Prometheus can evaluate all of them.
 */

export interface AlertCase {
  /** Values by series. */
  series: Record<string, string>
  /** The series that remove its reason. */
  quiet: Record<string, string>
  at: string
  /** In addition to the labels of the process. */
  labels?: Record<string, string>
  /** Labels of the alert instead of those of the process. */
  only?: Record<string, string>
  summary: string
}

const samples = 480

/** The same value, two hours long. */
export const flat = (value: number) => `${value}+0x${samples}`

/** A counter that grows by this much every 15 seconds. */
export const rising = (step: number) => `0+${step}x${samples}`

/** A counter that grows by one at the given samples of the first hour. */
export function stepping(...at: number[]): string {
  let value = 0
  return Array.from({ length: 240 }, (_, sample) => (at.includes(sample) ? ++value : value)).join(' ')
}

/** A process that disappears after the first minute. */
const gone = '1 1 1 1 stale'

export const master = 'redis_instance_info{@,role="master"}'
const about = '@,master_name="m",master_address="b:2"'
const ofMaster = { master_name: 'm', master_address: 'b:2' }
export const group = { namespace: 'n', job: 'JOB' }

/**
 * A histogram with every observation between `below` and `upTo`; all of them below a millisecond when `fast`.
 */
function histogram(
  name: string,
  below: string,
  upTo: string,
  fast = false,
  more = '',
): Record<string, string> {
  const low = fast ? rising(10) : flat(0)
  const buckets = [
    ['0.001', low],
    [below, low],
    [upTo, rising(10)],
    ['+Inf', rising(10)],
  ]
  return Object.fromEntries(buckets.map(([le, values]) => [`${name}_bucket{@${more},le="${le}"}`, values]))
}

const replica = ',slave_ip="10.0.0.1",slave_port="6380"'

const availability: Record<string, AlertCase> = {
  // In a cluster.
  HoldfastClockSkew: {
    series: {
      'holdfast_cluster_node_info{@}': flat(1),
      'holdfast_time_seconds{@}': `3600+15x${samples}`,
      'holdfast_cluster_node_info{namespace="n",job="JOB",instance="b:2"}': flat(1),
      'holdfast_time_seconds{namespace="n",job="JOB",instance="b:2"}': rising(15),
    },
    quiet: { 'holdfast_time_seconds{@}': rising(15) },
    at: '6m',
    only: group,
    summary: "The servers' clocks differ: JOB",
  },
  HoldfastAbsent: {
    series: { 'holdfast_build_info{@}': gone },
    quiet: { 'holdfast_build_info{@}': flat(1) },
    at: '15m',
    only: {},
    summary: 'Prometheus scrapes no Holdfast process',
  },
  HoldfastDown: {
    series: { 'up{@}': flat(0), 'holdfast_build_info{@}': gone },
    quiet: { 'up{@}': flat(1) },
    at: '10m',
    summary: 'a:1 of JOB does not answer',
  },
  HoldfastNotReady: {
    series: { 'holdfast_ready{@}': flat(0) },
    quiet: { 'holdfast_ready{@}': flat(1) },
    at: '6m',
    summary: 'a:1 of JOB runs but is not ready',
  },
  HoldfastReleaseBroken: {
    series: { 'holdfast_release_finding{@,level="critical",text="Mend it."}': flat(1) },
    quiet: { 'holdfast_release_finding{@,level="critical",text="Mend it."}': 'stale' },
    at: '1m',
    labels: { level: 'critical', text: 'Mend it.' },
    summary: 'JOB: Mend it.',
  },
  HoldfastReleaseBlocked: {
    series: { 'holdfast_release_findings{@}': gone },
    quiet: { 'holdfast_release_findings{@}': flat(0) },
    at: '7m',
    only: { ...group, text: 'The manager has been gone for 5 minutes. holdfast status names the remedy.' },
    summary: 'JOB: The manager has been gone for 5 minutes. holdfast status names the remedy.',
  },
  HoldfastRestarts: {
    series: { 'redis_start_time_seconds{@}': stepping(20, 40, 60) },
    quiet: { 'redis_start_time_seconds{@}': stepping(20, 40) },
    at: '20m',
    summary: 'a:1 of JOB was started 3 times within 30 minutes',
  },
  HoldfastNoPrimary: {
    series: { 'redis_instance_info{@,role="slave"}': flat(1) },
    quiet: { [master]: flat(1) },
    at: '2m',
    only: group,
    summary: 'JOB has no primary',
  },
  HoldfastTwoPrimaries: {
    series: {
      [master]: flat(1),
      'redis_instance_info{namespace="n",job="JOB",instance="b:1",role="master"}': flat(1),
      'holdfast_build_info{namespace="n",job="JOB",instance="b:1"}': flat(1),
    },
    quiet: { [master]: '1 1 1 stale' },
    at: '3m',
    only: group,
    summary: 'JOB has 2 primaries',
  },
  HoldfastWritesRefused: {
    series: { 'holdfast_writes_refused{@}': flat(1), [master]: flat(1) },
    quiet: { [master]: '_x480' },
    at: '3m',
    summary: 'The primary a:1 of JOB refuses writes',
  },
  HoldfastConnectionsRejected: {
    series: { 'redis_rejected_connections_total{@}': rising(1) },
    quiet: { 'redis_rejected_connections_total{@}': flat(7) },
    at: '6m',
    summary: 'a:1 of JOB turned clients away',
  },
  HoldfastErrorReplies: {
    series: {
      'redis_errors_total{@,err="OOM"}': rising(10),
      'redis_errors_total{@,err="READONLY"}': rising(10),
      'redis_commands_processed_total{@}': rising(100),
    },
    quiet: { 'redis_errors_total{@,err="OOM"}': flat(0), 'redis_errors_total{@,err="READONLY"}': flat(0) },
    at: '20m',
    summary: '20% of replies of a:1 are errors',
  },
  HoldfastEventLoopLate: {
    series: histogram('holdfast_event_loop_lag_seconds', '0.25', '0.5'),
    quiet: histogram('holdfast_event_loop_lag_seconds', '0.25', '0.5', true),
    at: '20m',
    summary: 'Requests to a:1 wait 497.5ms (p99) to be looked at',
  },
  HoldfastGarbageCollectionSlow: {
    series: histogram('holdfast_gc_pause_seconds', '0.25', '0.5', false, ',kind="major"'),
    quiet: histogram('holdfast_gc_pause_seconds', '0.25', '0.5', true, ',kind="major"'),
    at: '20m',
    summary: 'Garbage collections of a:1 take 497.5ms (p99)',
  },
  HoldfastSlowCommands: {
    series: { 'redis_slowlog_last_id{@}': rising(30) },
    quiet: { 'redis_slowlog_last_id{@}': rising(3) },
    at: '20m',
    summary: 'a:1 of JOB logs 2 slow commands per second',
  },
}

const replication: Record<string, AlertCase> = {
  HoldfastReplicaDiverged: {
    series: { 'holdfast_replica_diverged{@,command="my.do"}': flat(1) },
    quiet: { 'holdfast_replica_diverged{@,command="my.do"}': flat(0) },
    at: '1m',
    labels: { command: 'my.do' },
    summary: 'The replica a:1 of JOB could not apply my.do',
  },
  HoldfastConfigDiffers: {
    series: { 'holdfast_config_differs{@,kind="user",name="shop"}': flat(1) },
    quiet: { 'holdfast_config_differs{@,kind="user",name="shop"}': gone },
    at: '16m',
    labels: { kind: 'user', name: 'shop' },
    summary: 'The user shop differs on a:1 of JOB',
  },
  HoldfastReplicaDivergesOften: {
    series: { 'holdfast_replica_divergences_total{@}': stepping(10, 20, 30) },
    quiet: { 'holdfast_replica_divergences_total{@}': stepping(10) },
    at: '50m',
    summary: 'The replica a:1 of JOB diverges again and again',
  },
  HoldfastReplicaLag: {
    series: { [`holdfast_replication_lag_seconds{@${replica}}`]: flat(12) },
    quiet: { [`holdfast_replication_lag_seconds{@${replica}}`]: flat(2) },
    at: '3m',
    labels: { slave_ip: '10.0.0.1', slave_port: '6380' },
    summary: 'The replica 10.0.0.1:6380 last acknowledged 12 seconds ago',
  },
  HoldfastReplicaBehind: {
    series: {
      [`holdfast_replication_lag_bytes{@${replica}}`]: flat(3 << 20),
      'redis_replication_backlog_bytes{@}': flat(4 << 20),
    },
    quiet: { 'redis_replication_backlog_bytes{@}': flat(64 << 20) },
    at: '4m',
    summary: 'A replica of a:1 is 3MiB behind',
  },
  HoldfastNoReplica: {
    series: { 'redis_connected_slaves{@}': flat(0), [master]: flat(1) },
    quiet: { 'redis_connected_slaves{@}': flat(1) },
    at: '7m',
    summary: 'The primary a:1 of JOB has no replica',
  },
  HoldfastBacklogShort: {
    series: { 'holdfast_backlog_coverage_seconds{@}': flat(30), [master]: flat(1) },
    quiet: { 'holdfast_backlog_coverage_seconds{@}': flat(300) },
    at: '12m',
    summary: 'The backlog of a:1 covers 30s of writes',
  },
  HoldfastFullSyncs: {
    series: { 'redis_replica_resyncs_full{@}': rising(1) },
    quiet: { 'redis_replica_resyncs_full{@}': stepping(10, 20) },
    at: '59m',
    summary: 'a:1 of JOB gave 236 full syncs within an hour',
  },
  HoldfastOutputBufferDrops: {
    series: { 'holdfast_output_buffer_drops_total{@,class="pubsub"}': stepping(30) },
    quiet: { 'holdfast_output_buffer_drops_total{@,class="pubsub"}': flat(4) },
    at: '10m',
    labels: { class: 'pubsub' },
    summary: 'a:1 of JOB dropped pubsub clients',
  },
}

const sentinel: Record<string, AlertCase> = {
  HoldfastPrimaryDown: {
    series: { [`redis_sentinel_master_status{${about},master_status="odown"}`]: flat(0) },
    quiet: { [`redis_sentinel_master_status{${about},master_status="odown"}`]: '0 stale' },
    at: '2m',
    labels: { ...ofMaster, master_status: 'odown' },
    summary: 'a:1 sees m at b:2 as odown',
  },
  HoldfastQuorumLost: {
    series: { 'redis_sentinel_master_ckquorum_status{@,master_name="m",message="NOQUORUM"}': flat(0) },
    quiet: { 'redis_sentinel_master_ckquorum_status{@,master_name="m",message="NOQUORUM"}': flat(1) },
    at: '3m',
    only: { ...group, master_name: 'm' },
    summary: 'No failover of m could be authorised',
  },
  HoldfastSentinelMissing: {
    series: {
      [`redis_sentinel_master_ok_sentinels{${about}}`]: flat(2),
      [`redis_sentinel_master_sentinels{${about}}`]: flat(3),
    },
    quiet: { [`redis_sentinel_master_ok_sentinels{${about}}`]: flat(3) },
    at: '7m',
    labels: ofMaster,
    summary: 'a:1 misses sentinels of m: 2 are not down',
  },
  HoldfastSentinelSeesReplicaDown: {
    series: {
      [`redis_sentinel_master_ok_slaves{${about}}`]: flat(1),
      [`redis_sentinel_master_slaves{${about}}`]: flat(2),
    },
    quiet: { [`redis_sentinel_master_ok_slaves{${about}}`]: flat(2) },
    at: '7m',
    labels: ofMaster,
    summary: 'a:1 misses replicas of m: 1 are not down',
  },
  HoldfastSentinelsDisagree: {
    series: {
      [`redis_sentinel_master_config_epoch{${about}}`]: flat(1),
      'redis_sentinel_master_config_epoch{@,master_name="m",master_address="c:3"}': flat(2),
    },
    quiet: { [`redis_sentinel_master_config_epoch{${about}}`]: '1 1 stale' },
    at: '3m',
    only: { ...group, master_name: 'm' },
    summary: 'Sentinels name 2 primaries for m',
  },
  HoldfastFailover: {
    series: { 'holdfast_sentinel_switches_total{@,master_name="m"}': stepping(20) },
    quiet: { 'holdfast_sentinel_switches_total{@,master_name="m"}': flat(3) },
    at: '6m',
    only: { ...group, master_name: 'm' },
    summary: 'm has another primary',
  },
  HoldfastFailoversRepeated: {
    series: {
      'holdfast_sentinel_switches_total{@,master_name="m"}': stepping(100, 130, 160, 190),
      'holdfast_sentinel_handovers_total{@,master_name="m"}': flat(0),
    },
    quiet: { 'holdfast_sentinel_handovers_total{@,master_name="m"}': stepping(100, 130) },
    at: '59m',
    only: { ...group, master_name: 'm' },
    summary: 'm had 4 unplanned failovers within an hour',
  },
  HoldfastFailoverFailed: {
    series: { 'holdfast_failovers_total{@,master_name="m",outcome="timeout"}': stepping(20) },
    quiet: { 'holdfast_failovers_total{@,master_name="m",outcome="timeout"}': flat(2) },
    at: '10m',
    labels: { master_name: 'm', outcome: 'timeout' },
    summary: 'A failover of m ended as timeout',
  },
}

const data: Record<string, AlertCase> = {
  HoldfastDamageFound: {
    // Found and repaired at a start.
    series: {
      'holdfast_damage_found_total{@}': flat(1),
      'holdfast_damage_unrepaired{@}': flat(0),
      'redis_uptime_in_seconds{@}': rising(15),
    },
    quiet: { 'redis_uptime_in_seconds{@}': flat(4000) },
    at: '3m',
    summary: 'a:1 of JOB has found a damaged file',
  },
  HoldfastSaveOverdue: {
    // Time starts at 0 here, so the last save was more than a day ago.
    series: {
      'redis_rdb_last_save_timestamp_seconds{@}': flat(-90_000),
      'holdfast_cache_mode{@}': flat(0),
      'redis_rdb_changes_since_last_save{@}': flat(5),
      'redis_aof_enabled{@}': flat(0),
    },
    quiet: { 'redis_aof_enabled{@}': flat(1) },
    at: '20m',
    summary: 'a:1 of JOB has not been saved for 1d 1h 20m 0s',
  },
  HoldfastBackupBehind: {
    series: { 'holdfast_backup_age_seconds{@}': flat(960) },
    quiet: { 'holdfast_backup_age_seconds{@}': flat(1) },
    at: '2m',
    summary: 'The backups of JOB lack the last 16m 0s',
  },
  HoldfastFsyncSlow: {
    series: histogram('holdfast_fsync_seconds', '0.5', '1'),
    quiet: histogram('holdfast_fsync_seconds', '0.5', '1', true),
    at: '20m',
    summary: 'Fsyncs of a:1 take 995ms (p99)',
  },
  HoldfastFsyncDelayed: {
    series: { 'redis_aof_delayed_fsync{@}': rising(1) },
    quiet: { 'redis_aof_delayed_fsync{@}': stepping(20) },
    at: '20m',
    summary: 'Fsyncs of a:1 of JOB wait for earlier ones',
  },
  HoldfastSnapshotPause: {
    series: histogram('holdfast_snapshot_start_seconds', '0.025', '0.1'),
    quiet: histogram('holdfast_snapshot_start_seconds', '0.025', '0.1', true),
    at: '20m',
    summary: 'Snapshots stop a:1 for 99.25ms (p99)',
  },
  HoldfastEvicting: {
    series: { 'redis_evicted_keys_total{@}': rising(3000) },
    quiet: { 'redis_evicted_keys_total{@}': rising(30) },
    at: '20m',
    summary: 'a:1 of JOB evicts 200 keys per second',
  },
  HoldfastHitRatioLow: {
    series: {
      'redis_keyspace_hits_total{@}': rising(1),
      'redis_keyspace_misses_total{@}': rising(3),
      'redis_evicted_keys_total{@}': rising(1),
    },
    quiet: { 'redis_evicted_keys_total{@}': flat(9) },
    at: '40m',
    summary: 'Only 25% of look-ups at a:1 find their key',
  },
  HoldfastMemoryFragmented: {
    series: {
      'redis_mem_fragmentation_ratio{@}': flat(2),
      'redis_memory_used_bytes{@}': flat(1e9),
    },
    quiet: { 'redis_memory_used_bytes{@}': flat(1e6) },
    at: '40m',
    summary: 'Memory of a:1 is 2 times what its data needs',
  },
}

const quorum: Record<string, AlertCase> = {
  HoldfastNoLeader: {
    series: { 'holdfast_quorum_lease_seconds{@}': flat(0), 'holdfast_quorum_members{@}': flat(3) },
    quiet: { 'holdfast_quorum_lease_seconds{@}': flat(0.9) },
    at: '3m',
    only: group,
    summary: 'The sync set of JOB has no leader',
  },
  HoldfastNoSyncSet: {
    series: { 'holdfast_quorum_lease_seconds{@}': flat(0), 'holdfast_quorum_members{@}': flat(0) },
    quiet: { 'holdfast_quorum_lease_seconds{@}': flat(0.9), 'holdfast_quorum_members{@}': flat(3) },
    at: '17m',
    only: group,
    summary: 'JOB is set to quorum writes, but has no sync set',
  },
  HoldfastUnconfirmedRequests: {
    series: { 'holdfast_quorum_closed_connections_total{@}': stepping(20) },
    quiet: { 'holdfast_quorum_closed_connections_total{@}': flat(4) },
    at: '7m',
    summary: 'a:1 of JOB closed connections that waited for a majority',
  },
  HoldfastLossAccepted: {
    series: { 'holdfast_quorum_loss_accepted_timestamp_seconds{@}': flat(3000) },
    quiet: { 'holdfast_quorum_loss_accepted_timestamp_seconds{@}': flat(0) },
    at: '61m',
    summary: 'JOB goes on with the data of a:1',
  },
}

export const alertCases: Record<string, AlertCase> = {
  ...availability,
  ...replication,
  ...quorum,
  ...sentinel,
  ...data,
}
