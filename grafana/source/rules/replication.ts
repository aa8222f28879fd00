/* Alerts about replicas and about the state that the sentinels report. */
import { type Alert, type Group, target } from './rule.ts'

const SWITCHES = 'max by (namespace, job, master_name) (increase(holdfast_sentinel_switches_total[1h]))'
const HANDOVERS = 'sum by (namespace, job, master_name) (increase(holdfast_sentinel_handovers_total[1h]))'

export const replication: Group<Alert> = {
  name: 'holdfast-replication',
  rules: [
    {
      name: 'HoldfastReplicaDiverged',
      // It goes on firing through the short times between one full sync and the next failure.
      of: 'max_over_time(holdfast_replica_diverged[5m])',
      when: '== 1',
      for: '0m',
      severity: 'critical',
      component: 'replication',
      summary:
        'The replica {{ $labels.instance }} of {{ $labels.job }} could not apply {{ $labels.command }}',
      description: 'Until a full sync succeeds, it acknowledges nothing and cannot be promoted.',
    },
    {
      name: 'HoldfastConfigDiffers',
      of: 'holdfast_config_differs',
      when: '== 1',
      for: '15m',
      severity: 'warning',
      component: 'replication',
      summary:
        'The {{ $labels.kind }} {{ $labels.name }} differs on {{ $labels.instance }} of {{ $labels.job }}',
      description: 'After a failover, or on another shard, clients meet other users, passwords or limits.',
    },
    {
      name: 'HoldfastReplicaDivergesOften',
      of: 'increase(holdfast_replica_divergences_total[1h])',
      when: '> 2.5',
      for: '0m',
      severity: 'warning',
      component: 'replication',
      summary: 'The replica {{ $labels.instance }} of {{ $labels.job }} diverges again and again',
      description: 'Full syncs repair it, but the primary goes on sending what it cannot apply.',
    },
    {
      name: 'HoldfastReplicaLag',
      of: 'holdfast_replication_lag_seconds',
      when: '> 10',
      for: '1m',
      severity: 'warning',
      component: 'replication',
      summary:
        'The replica {{ $labels.slave_ip }}:{{ $labels.slave_port }} last acknowledged {{ $value }} seconds ago',
      description: 'A failover to it would lose what was written since.',
    },
    {
      name: 'HoldfastReplicaBehind',
      of: 'instance:holdfast_replication_lag_bytes:max',
      when: '> 0.5 * redis_replication_backlog_bytes',
      for: '2m',
      severity: 'warning',
      component: 'replication',
      summary: 'A replica of {{ $labels.instance }} is {{ $value | humanize1024 }}B behind',
      description: 'More than half of the backlog: if its link breaks now it may need a full sync.',
    },
    {
      name: 'HoldfastNoReplica',
      of: 'redis_connected_slaves',
      shared: true,
      when: '== 0',
      and: [`on (${target}) redis_instance_info{role="master"}`],
      withoutCluster: true,
      for: '5m',
      severity: 'critical',
      component: 'replication',
      summary: 'The primary {{ $labels.instance }} of {{ $labels.job }} has no replica',
      description: 'All data is on one machine, and there is nothing to fail over to.',
    },
    {
      name: 'HoldfastBacklogShort',
      of: 'holdfast_backlog_coverage_seconds',
      when: '< 60',
      and: [`on (${target}) redis_instance_info{role="master"}`],
      for: '10m',
      severity: 'warning',
      component: 'replication',
      summary: 'The backlog of {{ $labels.instance }} covers {{ $value | humanizeDuration }} of writes',
      description: 'A replica that is away for longer, as in a restart, needs a full sync.',
    },
    {
      name: 'HoldfastFullSyncs',
      of: 'increase(redis_replica_resyncs_full[1h])',
      shared: true,
      when: '> 3',
      for: '0m',
      severity: 'warning',
      component: 'replication',
      summary:
        '{{ $labels.instance }} of {{ $labels.job }} gave {{ $value | humanize }} full syncs within an hour',
      description:
        'Replicas that could have resumed start from nothing: the backlog is too small or links break.',
    },
    {
      name: 'HoldfastOutputBufferDrops',
      of: 'increase(holdfast_output_buffer_drops_total[10m])',
      when: '> 0',
      for: '0m',
      severity: 'warning',
      component: 'replication',
      summary: '{{ $labels.instance }} of {{ $labels.job }} dropped {{ $labels.class }} clients',
      description:
        'They did not take their replies as fast as they were made, up to client-output-buffer-limit.',
    },
  ],
}

export const sentinels: Group<Alert> = {
  name: 'holdfast-sentinel',
  rules: [
    {
      name: 'HoldfastPrimaryDown',
      of: 'redis_sentinel_master_status',
      shared: true,
      when: '== 0',
      for: '30s',
      severity: 'critical',
      component: 'sentinel',
      summary:
        '{{ $labels.instance }} sees {{ $labels.master_name }} at {{ $labels.master_address }} as ' +
        '{{ $labels.master_status }}',
      description: 'A failover should have ended this by now; look for why none is led, or none succeeds.',
    },
    {
      name: 'HoldfastQuorumLost',
      of: 'namespace_job_master:holdfast_ckquorum:min',
      when: '== 0',
      for: '1m',
      severity: 'critical',
      component: 'sentinel',
      summary: 'No failover of {{ $labels.master_name }} could be authorised',
      description:
        'Too few sentinels are usable, as at least one of them sees it: a primary that dies stays dead.',
    },
    {
      name: 'HoldfastSentinelMissing',
      of: 'redis_sentinel_master_ok_sentinels',
      shared: true,
      when: '< redis_sentinel_master_sentinels',
      for: '5m',
      severity: 'warning',
      component: 'sentinel',
      summary:
        '{{ $labels.instance }} misses sentinels of {{ $labels.master_name }}: {{ $value }} are not down',
      description: 'One more that goes may cost the quorum.',
    },
    {
      name: 'HoldfastSentinelSeesReplicaDown',
      of: 'redis_sentinel_master_ok_slaves',
      shared: true,
      when: '< redis_sentinel_master_slaves',
      for: '5m',
      severity: 'warning',
      component: 'sentinel',
      summary:
        '{{ $labels.instance }} misses replicas of {{ $labels.master_name }}: {{ $value }} are not down',
      description: 'A replica is away; or it is gone for good and the sentinels still wait for it.',
    },
    {
      name: 'HoldfastSentinelsDisagree',
      of: 'namespace_job_master:holdfast_primary_addresses:count',
      when: '> 1',
      for: '1m',
      severity: 'critical',
      component: 'sentinel',
      summary: 'Sentinels name {{ $value }} primaries for {{ $labels.master_name }}',
      description: 'Clients are sent to one or the other, by the sentinel that they happen to ask.',
    },
    {
      name: 'HoldfastFailover',
      of: 'max by (namespace, job, master_name) (increase(holdfast_sentinel_switches_total[10m]))',
      when: '> 0',
      for: '0m',
      severity: 'info',
      component: 'sentinel',
      summary: '{{ $labels.master_name }} has another primary',
      description: 'A failover, planned or not, took place within the last ten minutes.',
    },
    {
      name: 'HoldfastFailoversRepeated',
      // Each sentinel sees a switch, and one leads a handover.
      of: `${SWITCHES} - ${HANDOVERS}`,
      when: '> 2.5',
      for: '0m',
      severity: 'warning',
      component: 'sentinel',
      summary: '{{ $labels.master_name }} had {{ $value | humanize }} unplanned failovers within an hour',
      description:
        'Primaries are taken for down again and again; each change costs clients their connections.',
    },
    {
      name: 'HoldfastFailoverFailed',
      of: 'increase(holdfast_failovers_total{outcome!="done"}[15m])',
      when: '> 0',
      for: '0m',
      severity: 'warning',
      component: 'sentinel',
      summary: 'A failover of {{ $labels.master_name }} ended as {{ $labels.outcome }}',
      description:
        'The sentinel that led it could not complete it; it is tried again after failover-timeout.',
    },
  ],
}
