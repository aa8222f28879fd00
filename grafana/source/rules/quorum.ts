/* Alerts about quorum writes. With the mode off, servers export none of these series. */
import { type Alert, type Group, target } from './rule.ts'

/** The labels of a sync set: a deployment has one, a cluster one in each shard. */
const set = 'namespace, job, shard_id'
const ofSet = (metric: string) =>
  `max by (${set}) (${metric} * on (${target}) group_left (shard_id) instance:holdfast_shard:info)`
const named = '{{ $labels.job }}{{ with $labels.shard_id }} (shard {{ . }}){{ end }}'

export const quorumWrites: Group<Alert> = {
  name: 'holdfast-quorum-writes',
  rules: [
    {
      name: 'HoldfastNoLeader',
      of: ofSet('holdfast_quorum_lease_seconds'),
      when: '== 0',
      and: [`on (${set}) ${ofSet('holdfast_quorum_members')} > 0`],
      for: '30s',
      severity: 'critical',
      component: 'availability',
      summary: `The sync set of ${named} has no leader`,
      description: 'Requests get NOREPLICAS: most members are down, cut off, or may have lost writes.',
    },
    {
      name: 'HoldfastNoSyncSet',
      of: ofSet('holdfast_quorum_members'),
      when: '== 0',
      // A rolling restart that switches the mode on takes some minutes.
      for: '15m',
      severity: 'warning',
      component: 'replication',
      summary: `${named} is set to quorum writes, but has no sync set`,
      description: 'Writes are still asynchronous (pending), or refused (forming).',
    },
    {
      name: 'HoldfastUnconfirmedRequests',
      of: 'increase(holdfast_quorum_closed_connections_total[5m])',
      when: '> 0',
      for: '0m',
      severity: 'warning',
      component: 'availability',
      summary: '{{ $labels.instance }} of {{ $labels.job }} closed connections that waited for a majority',
      description: 'Their clients do not know whether their last writes were applied.',
    },
    {
      name: 'HoldfastLossAccepted',
      of: 'time() - holdfast_quorum_loss_accepted_timestamp_seconds',
      when: '< 3600',
      for: '0m',
      severity: 'warning',
      component: 'replication',
      summary: '{{ $labels.job }} goes on with the data of {{ $labels.instance }}',
      description: 'Most members have lost power, or an operator has accepted a loss. Writes may be missing.',
    },
  ],
}
