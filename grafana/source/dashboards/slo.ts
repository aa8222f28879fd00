/* The top row of every dashboard: whether the service levels are met, and the role of each server. */
import { series, stat, timeline, words } from '../panels.ts'
import { by, of, quantileOfRange, rate, seen } from '../selectors.ts'

const servers = of('redis_instance_info', 'role=~"master|slave"')

/** 1 for each primary, 0 for each replica. */
const isPrimary = `${of('redis_instance_info', 'role="master"')} or 0 * ${of('redis_instance_info', 'role="slave"')}`

/** A cluster has as many primaries with slots as it has shards. */
const primaries = [
  `sum ${by()} (${of('holdfast_cluster_slots_owned')} > bool 0)`,
  `/ max ${by()} (${of('redis_cluster_size')})`,
  `or sum ${by()} (${isPrimary})`,
].join('\n')

const roles = [
  `2 * max ${by('instance')} (${of('redis_instance_info', 'role="master"')})`,
  `1 * max ${by('instance')} (${of('redis_instance_info', 'role="slave"')})`,
  `0 * max ${by('instance')} (last_over_time(${servers}[1h]))`,
].join('\nor ')

const withSentinels = [
  stat({
    title: 'Primaries',
    description: 'Servers that say they are the primary; in a cluster, per shard. Exactly one is right.',
    unit: 'none',
    queries: [[primaries, '{{job}}']],
    steps: ['red', [1, 'green'], [2, 'red']],
  }),
  stat({
    title: 'Quorum',
    description:
      'What SENTINEL CKQUORUM says, the worst of all sentinels: whether a failover could be authorised now.',
    unit: 'none',
    queries: [
      [`min ${by('master_name')} (${seen('redis_sentinel_master_ckquorum_status')})`, '{{master_name}}'],
    ],
    words: words({ 0: ['lost', 'red'], 1: ['reached', 'green'] }),
    none: 'no sentinel selected',
  }),
  stat({
    title: 'Last failover',
    description: 'When the sentinels last saw a primary replaced, since they were started.',
    unit: 'dateTimeFromNow',
    queries: [
      [
        `1000 * max ${by('master_name')} (${seen('holdfast_sentinel_last_switch_timestamp_seconds')})`,
        '{{master_name}}',
      ],
    ],
    none: 'none seen',
  }),
]

/** The panels that suit a cluster too. */
export const serviceLevels = [
  stat({
    title: 'Snapshot pause, p99',
    description:
      'The pause that starts a snapshot, over the range shown. In Redis this is the time of a fork; here there ' +
      'is none.',
    unit: 's',
    queries: [[quantileOfRange(0.99, 'holdfast_snapshot_start_seconds', []), '{{job}}']],
    steps: ['green', [0.005, 'orange'], [0.02, 'red']],
    none: 'no snapshot',
  }),
  stat({
    title: 'Fsync, p99',
    description: 'How long the disk took to make the append only file durable, over the range shown.',
    unit: 's',
    queries: [[quantileOfRange(0.99, 'holdfast_fsync_seconds', []), '{{job}}']],
    steps: ['green', [0.05, 'orange'], [0.25, 'red']],
    none: 'no fsync',
  }),
  stat({
    title: 'Replication lag',
    description: 'Seconds since the replica that is furthest behind last acknowledged.',
    unit: 's',
    queries: [[`max ${by()} (${of('holdfast_replication_lag_seconds')})`, '{{job}}']],
    steps: ['green', [3, 'orange'], [10, 'red']],
    none: 'no replica',
  }),
  stat({
    title: 'Replication lag, bytes',
    description: 'Bytes of the log that the replica that is furthest behind has not acknowledged.',
    unit: 'bytes',
    queries: [[`max ${by()} (${of('holdfast_replication_lag_bytes')})`, '{{job}}']],
    steps: ['green', [1 << 20, 'orange'], [64 << 20, 'red']],
    none: 'no replica',
  }),
  stat({
    title: 'Evictions',
    description: 'Keys per second that were evicted to stay under maxmemory.',
    unit: 'ops',
    queries: [[`sum ${by()} (${rate('redis_evicted_keys_total')})`, '{{job}}']],
    steps: ['green', [1, 'orange'], [1000, 'red']],
  }),
  timeline({
    title: 'Roles',
    description:
      'What each server said it was at each moment. Only a cluster has several primaries at one time.',
    unit: 'none',
    queries: [[roles, '{{instance}}']],
    words: words({ 0: ['away', 'red'], 1: ['replica', 'blue'], 2: ['primary', 'green'] }),
    width: 16,
  }),
  series({
    title: 'Ready',
    description:
      'Whether each process can do the work of its role, as /readyz says: a primary takes writes, a replica ' +
      'serves what its primary has, a sentinel reaches a quorum.',
    unit: 'bool_yes_no',
    queries: [[of('holdfast_ready'), '{{instance}}']],
    max: 1,
    width: 8,
  }),
]

export const slo = { title: 'Service levels', panels: [...withSentinels, ...serviceLevels] }
