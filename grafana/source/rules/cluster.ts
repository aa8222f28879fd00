/* Alerts about a cluster, which is one scrape job. Other servers export none of the holdfast_ series here. */
import { type Alert, type Group, target } from './rule.ts'

const onTarget = `on (${target})`
const hasSlots = 'holdfast_cluster_slots_owned > 0'

/** The highest or lowest of what the nodes of a cluster see; of all, or of those that `among` selects. */
function seenBy(which: 'min' | 'max', expr: string, among = 'holdfast_cluster_node_info'): string {
  return `${which} by (namespace, job) (${expr} and ${onTarget} ${among})`
}

/** A resharding that makes progress changes the number of slots at both ends. */
const standsStill = (window: string) => `${onTarget} changes(holdfast_cluster_slots_owned[${window}]) == 0`

export const cluster: Group<Alert> = {
  name: 'holdfast-cluster',
  rules: [
    {
      name: 'HoldfastClusterDown',
      // A node that has not joined yet says fail too.
      of: seenBy('min', 'redis_cluster_state', hasSlots),
      when: '== 0',
      for: '30s',
      severity: 'critical',
      component: 'cluster',
      summary: 'The cluster {{ $labels.job }} is down',
      description: 'Primaries answer CLUSTERDOWN: they reach no majority, or a slot has no working owner.',
    },
    {
      name: 'HoldfastShardDown',
      of: seenBy('min', '(redis_cluster_slots_assigned > 0) - redis_cluster_slots_ok'),
      when: '> 0',
      for: '30s',
      severity: 'critical',
      component: 'cluster',
      summary: '{{ $value }} slots of {{ $labels.job }} have no working primary',
      description: 'Their keys cannot be reached. A failover should have ended this by now.',
    },
    {
      name: 'HoldfastSlotsUnassigned',
      of: `16384 - ${seenBy('max', 'redis_cluster_slots_assigned')}`,
      when: '> 0',
      for: '2m',
      severity: 'critical',
      component: 'cluster',
      summary: '{{ $value }} slots of {{ $labels.job }} have no owner',
      description: 'Their keys can be neither read nor written, and by default no others either.',
    },
    {
      name: 'HoldfastSlotsWithoutReplica',
      of: 'holdfast_cluster_slots_owned',
      when: '> 0',
      and: [`${onTarget} redis_connected_slaves == 0`],
      for: '5m',
      severity: 'critical',
      component: 'cluster',
      summary: 'The {{ $value }} slots of {{ $labels.instance }} of {{ $labels.job }} have no replica',
      description: 'Their data is on one machine, and there is nothing to fail over to.',
    },
    {
      name: 'HoldfastShardWithoutBackups',
      of: 'holdfast_cluster_slots_owned',
      when: '> 0',
      // Only a server with backup-to has that series.
      and: [
        `${onTarget} (holdfast_cluster_node_info unless ${onTarget} holdfast_backup_status)`,
        'on (namespace, job) holdfast_backup_status',
      ],
      for: '15m',
      severity: 'warning',
      component: 'cluster',
      summary: 'The {{ $value }} slots of {{ $labels.instance }} of {{ $labels.job }} have no backups',
      description: 'Other nodes of the cluster have backup-to, and this primary lacks it.',
    },
    {
      name: 'HoldfastClusterNodeFailed',
      of: seenBy('max', 'redis_cluster_nodes_fail'),
      when: '> 0',
      for: '5m',
      severity: 'warning',
      component: 'cluster',
      summary: '{{ $value }} nodes of {{ $labels.job }} have failed',
      description: 'A node is away; or it is gone for good and the others still wait for it.',
    },
    {
      name: 'HoldfastClusterViewsDiffer',
      of: `${seenBy('max', 'redis_cluster_known_nodes')}\n- ${seenBy('min', 'redis_cluster_known_nodes')}`,
      when: '> 0',
      for: '10m',
      severity: 'warning',
      component: 'cluster',
      summary: 'Some nodes of {{ $labels.job }} know {{ $value }} nodes fewer than others',
      description: 'A node has not joined the cluster, or only some have forgotten one.',
    },
    {
      name: 'HoldfastSlotLeftOpen',
      of: 'holdfast_cluster_open_slots',
      when: '> 0',
      and: [standsStill('5m')],
      for: '10m',
      severity: 'warning',
      component: 'cluster',
      summary:
        '{{ $labels.instance }} of {{ $labels.job }} has {{ $value }} slots left {{ $labels.direction }}',
      description:
        'A resharding was interrupted. Requests with several keys of such a slot may get TRYAGAIN.',
    },
    {
      name: 'HoldfastMigrationFailed',
      of: 'increase(holdfast_cluster_migrations_ended_total{operation="export",outcome="failed"}[15m])',
      when: '> 0',
      for: '0m',
      severity: 'warning',
      component: 'cluster',
      summary: 'A slot migration from {{ $labels.instance }} of {{ $labels.job }} has failed',
      description: 'It was rolled back, so nothing is lost, but the slots have not moved.',
    },
    {
      name: 'HoldfastMigrationStuck',
      of: 'holdfast_cluster_migrations{operation="export"}',
      when: '> 0',
      and: [standsStill('5m')],
      for: '55m',
      severity: 'warning',
      component: 'cluster',
      summary: 'A slot migration from {{ $labels.instance }} of {{ $labels.job }} has run for an hour',
      description: 'The target does not catch up, and holds a second copy of the keys meanwhile.',
    },
    {
      name: 'HoldfastShardFailover',
      of: 'holdfast_cluster_slots_owned',
      when: '> 0',
      and: [`${onTarget} last_over_time(redis_instance_info{role="slave"}[10m])`],
      for: '0m',
      severity: 'info',
      component: 'cluster',
      summary: '{{ $labels.instance }} of {{ $labels.job }} has become the primary of its shard',
      description: 'A failover, planned or not, took place within the last ten minutes.',
    },
  ],
}
