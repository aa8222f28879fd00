/* Alerts about availability: whether the deployment runs, accepts writes, and replies fast enough. */
import { type Alert, type Group, target } from './rule.ts'

const onTarget = `on (${target})`

export const availability: Group<Alert> = {
  name: 'holdfast-availability',
  rules: [
    {
      name: 'HoldfastAbsent',
      of: 'holdfast_build_info',
      when: 'absent',
      // Other deployments must not hide that one has gone. A job that still has targets is HoldfastDown.
      or:
        'group by (namespace, job) (last_over_time(holdfast_build_info[1h]))\n' +
        'unless on (namespace, job) (up or holdfast_build_info)\nand on () holdfast_build_info',
      for: '5m',
      severity: 'critical',
      component: 'availability',
      summary: 'Prometheus scrapes no Holdfast process{{ with $labels.job }} of {{ . }}{{ end }}',
      description:
        'Either all processes are away or Prometheus no longer finds them; none of the other alerts can fire.',
    },
    {
      name: 'HoldfastDown',
      // The series of a missing process have ended, so it is identified by its series of the last hours.
      of: 'up',
      when: '== 0',
      and: [`${onTarget} last_over_time({__name__=~"holdfast_(build_info|proxy_clients)"}[6h])`],
      for: '1m',
      severity: 'critical',
      component: 'availability',
      summary: '{{ $labels.instance }} of {{ $labels.job }} does not answer',
      description: 'The process is away, or its control port cannot be reached.',
    },
    {
      name: 'HoldfastNotReady',
      of: 'holdfast_ready',
      when: '== 0',
      for: '5m',
      severity: 'warning',
      component: 'availability',
      summary: '{{ $labels.instance }} of {{ $labels.job }} runs but is not ready',
      description:
        'A primary that takes no writes, a replica without what its primary has, or a sentinel without a quorum.',
    },
    {
      name: 'HoldfastRestarts',
      of: 'changes(redis_start_time_seconds[30m])',
      shared: true,
      when: '> 2',
      for: '0m',
      severity: 'warning',
      component: 'availability',
      summary: '{{ $labels.instance }} of {{ $labels.job }} was started {{ $value }} times within 30 minutes',
      description: 'The process keeps exiting and is restarted, each time without its clients.',
    },
    {
      name: 'HoldfastNoPrimary',
      of:
        '(namespace_job:holdfast_primaries:sum unless on (namespace, job) ' +
        '(holdfast_site_info unless on (namespace, job) holdfast_site_info{site_role="active"}))',
      when: '== 0',
      for: '30s',
      severity: 'critical',
      component: 'availability',
      summary: '{{ $labels.job }} has no primary',
      description: 'There are replicas and nobody takes writes. A failover should have ended this by now.',
    },
    {
      name: 'HoldfastTwoPrimaries',
      of: 'namespace_job:holdfast_primaries:sum',
      when: '> 1',
      for: '1m',
      severity: 'critical',
      component: 'availability',
      summary: '{{ $labels.job }} has {{ $value }} primaries',
      description: 'Writes that go to the wrong one will be lost when it becomes a replica.',
    },
    {
      name: 'HoldfastWritesRefused',
      of: 'holdfast_writes_refused',
      when: '== 1',
      and: [`${onTarget} redis_instance_info{role="master"}`],
      for: '1m',
      severity: 'critical',
      component: 'availability',
      summary: 'The primary {{ $labels.instance }} of {{ $labels.job }} refuses writes',
      description: 'It answers OOM, MISCONF or NOREPLICAS: see why with a write, or at /servingz.',
    },
    {
      name: 'HoldfastConnectionsRejected',
      of: 'increase(redis_rejected_connections_total[5m])',
      shared: true,
      when: '> 0',
      for: '0m',
      severity: 'warning',
      component: 'availability',
      summary: '{{ $labels.instance }} of {{ $labels.job }} turned clients away',
      description: 'maxclients was reached, or the process ran out of descriptors.',
    },
    {
      name: 'HoldfastErrorReplies',
      of: 'instance:holdfast_error_replies:ratio_rate5m',
      when: '> 0.1',
      for: '10m',
      severity: 'warning',
      component: 'availability',
      summary: '{{ $value | humanizePercentage }} of replies of {{ $labels.instance }} are errors',
      description: 'Clients get errors in numbers; the dashboard shows which.',
    },
  ],
}

export const performance: Group<Alert> = {
  name: 'holdfast-performance',
  rules: [
    {
      name: 'HoldfastEventLoopLate',
      of: 'instance:holdfast_event_loop_lag_seconds:p99_5m',
      when: '> 0.1',
      for: '5m',
      severity: 'warning',
      component: 'performance',
      summary:
        'Requests to {{ $labels.instance }} wait {{ $value | humanizeDuration }} (p99) to be looked at',
      description: 'The thread that serves is busy with long commands, or the machine has no time for it.',
    },
    {
      name: 'HoldfastGarbageCollectionSlow',
      of: 'instance:holdfast_gc_pause_seconds:p99_5m',
      when: '> 0.1',
      for: '10m',
      severity: 'warning',
      component: 'performance',
      summary: 'Garbage collections of {{ $labels.instance }} take {{ $value | humanizeDuration }} (p99)',
      description: 'The JavaScript heap is larger than it should be, or the machine is swapping.',
    },
    {
      name: 'HoldfastSlowCommands',
      of: 'rate(redis_slowlog_last_id[5m])',
      shared: true,
      when: '> 1',
      for: '10m',
      severity: 'info',
      component: 'performance',
      summary:
        '{{ $labels.instance }} of {{ $labels.job }} logs {{ $value | humanize }} slow commands per second',
      description: 'Each holds up all other clients while it runs.',
    },
  ],
}
