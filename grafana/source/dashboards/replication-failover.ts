/*
 * Replication and failover: which server is the primary, which one would replace it, the state of the
 * sentinels, and the lag of the replicas.
 */
import type { DashboardSpec } from '../dashboard.ts'
import { series, stat, words } from '../panels.ts'
import { by, of, rate, seen } from '../selectors.ts'
import { proxies } from './proxy.ts'
import { quorumWrites } from './quorum.ts'
import { sites } from './sites.ts'
import { slo } from './slo.ts'

const byInstance = '{{instance}} {{master_name}}'
const replica = '{{slave_ip}}:{{slave_port}}'

/**
 * Counters and histograms of one sentinel; failovers are rare, so they are computed over the visible range.
 */
const inRange = (metric: string, more = '') => `increase(${seen(metric, more)}[$__range])`

const sentinels = [
  stat({
    title: 'Sentinels that name it',
    description:
      'How many sentinels name each address as the primary. More than one address is a disagreement.',
    unit: 'none',
    queries: [
      [
        `count ${by('master_name', 'master_address')} (${seen('redis_sentinel_master_config_epoch')})`,
        '{{master_name}} {{master_address}}',
      ],
    ],
    width: 12,
    name: true,
  }),
  stat({
    title: 'Primary, as sentinels see it',
    description: 'Whether any sentinel takes the primary for down, subjectively or objectively.',
    unit: 'none',
    queries: [[`min ${by('master_name')} (${seen('redis_sentinel_master_status')})`, '{{master_name}}']],
    words: words({ 0: ['down', 'red'], 1: ['up', 'green'] }),
    width: 6,
    none: 'no sentinel selected',
  }),
  stat({
    title: 'TILT',
    description: 'Sentinels that distrust their clock and only watch.',
    unit: 'none',
    queries: [[`sum ${by()} (${of('redis_sentinel_tilt')})`, 'in TILT']],
    steps: ['green', [1, 'red']],
    width: 6,
    none: 'no sentinel selected',
  }),
  series({
    title: 'Quorum by sentinel',
    description:
      'Whether each sentinel can reach a quorum and authorise a failover; the message says why not.',
    unit: 'bool_yes_no',
    queries: [[seen('redis_sentinel_master_ckquorum_status'), '{{instance}} {{message}}']],
    max: 1,
  }),
  series({
    title: 'Sentinels',
    description: 'Sentinels that each sentinel knows, itself included, and those of them that are not down.',
    unit: 'short',
    queries: [
      [seen('redis_sentinel_master_sentinels'), `${byInstance} known`],
      [seen('redis_sentinel_master_ok_sentinels'), `${byInstance} not down`],
    ],
  }),
  series({
    title: 'Replicas, as sentinels see them',
    description:
      'Replicas that each sentinel knows, and those that are not down: the candidates of a failover.',
    unit: 'short',
    queries: [
      [seen('redis_sentinel_master_slaves'), `${byInstance} known`],
      [seen('redis_sentinel_master_ok_slaves'), `${byInstance} not down`],
    ],
  }),
  series({
    title: 'Silence of the primary',
    description:
      'Seconds since its last good reply to PING, and the down-after-milliseconds at which a sentinel takes it ' +
      'for down.',
    unit: 's',
    queries: [
      [seen('redis_sentinel_master_last_ok_ping_reply_seconds'), byInstance],
      [
        `max ${by('master_name')} (${seen('redis_sentinel_master_setting_down_after_milliseconds')}) / 1000`,
        '{{master_name}} down-after',
      ],
    ],
  }),
  series({
    title: 'Configuration epoch',
    description:
      'The epoch of the failover that made the primary one. Sentinels agree when they have one value.',
    unit: 'short',
    queries: [[seen('redis_sentinel_master_config_epoch'), byInstance]],
  }),
  series({
    title: 'Epoch and TILT',
    description: 'The current epoch of each sentinel, and how often it entered TILT since its start.',
    unit: 'short',
    queries: [
      [of('holdfast_sentinel_current_epoch'), '{{instance}} epoch'],
      [of('holdfast_sentinel_tilt_total'), '{{instance}} TILT'],
    ],
  }),
]

const failovers = [
  series({
    title: 'Changes of primary',
    description:
      'How often sentinels saw the primary replaced within the range shown, and how often that was planned.',
    unit: 'short',
    queries: [
      [
        `max ${by('master_name')} (${inRange('holdfast_sentinel_switches_total')})`,
        '{{master_name}} replaced',
      ],
      [
        `sum ${by('master_name')} (${inRange('holdfast_sentinel_handovers_total')})`,
        '{{master_name}} planned',
      ],
    ],
  }),
  series({
    title: 'Failovers by outcome',
    description:
      'Failovers within the range shown, by how they ended, counted by the sentinel that led them.',
    unit: 'short',
    queries: [
      [
        `sum ${by('master_name', 'outcome')} (${inRange('holdfast_failovers_total')})`,
        '{{master_name}} {{outcome}}',
      ],
    ],
  }),
  series({
    title: 'Failover under way',
    description: 'Whether a sentinel leads a failover at this moment.',
    unit: 'bool_yes_no',
    queries: [[seen('holdfast_sentinel_failover_in_progress'), byInstance]],
    max: 1,
  }),
  series({
    title: 'Silence before the last failover',
    description:
      'How long the old primary had not answered PING when each sentinel switched: what the failover took, with ' +
      'down-after-milliseconds in it.',
    unit: 's',
    queries: [[seen('holdfast_sentinel_last_switch_silence_seconds'), byInstance]],
  }),
  series({
    title: 'Failovers by phase',
    description: 'Average time that failovers spent in each state, since the sentinels were started.',
    unit: 's',
    queries: [
      [
        `sum ${by('phase')} (${of('holdfast_failover_phase_seconds_sum')})\n` +
          `/ sum ${by('phase')} (${of('holdfast_failover_phase_seconds_count')})`,
        '{{phase}}',
      ],
    ],
    stacked: true,
  }),
  series({
    title: 'Restarts',
    description: 'How often each process was started again within the range shown.',
    unit: 'short',
    queries: [[`changes(${of('redis_start_time_seconds')}[$__range])`, '{{instance}}']],
  }),
]

const replication = [
  series({
    title: 'Lag in seconds',
    description: 'Seconds since each replica last acknowledged, as its primary sees it. One second is usual.',
    unit: 's',
    queries: [[of('holdfast_replication_lag_seconds'), replica]],
  }),
  series({
    title: 'Lag in bytes',
    description: 'Bytes of the log that each replica has not acknowledged.',
    unit: 'bytes',
    queries: [[of('holdfast_replication_lag_bytes'), replica]],
  }),
  series({
    title: 'Links of replicas',
    description: 'Whether each replica has its link to the primary, and whether it is in a full sync.',
    unit: 'bool_yes_no',
    queries: [
      [of('redis_master_link_up'), '{{instance}} linked'],
      [of('redis_master_sync_in_progress'), '{{instance}} full sync'],
    ],
    max: 1,
  }),
  series({
    title: 'Log written',
    description: 'Bytes per second by which the log grows on each server: the writes.',
    unit: 'Bps',
    queries: [[rate('redis_master_repl_offset'), '{{instance}}']],
  }),
  series({
    title: 'Offsets acknowledged',
    description: 'The offset of the primary and those its replicas acknowledged. Lines that part are lag.',
    unit: 'short',
    queries: [
      [`max ${by()} (${of('redis_master_repl_offset')})`, '{{job}} log'],
      [of('redis_connected_slave_offset_bytes'), `${replica} acknowledged`],
    ],
  }),
  series({
    title: 'Silence of the primary, as replicas see it',
    description:
      'Seconds since each replica last heard its primary. It pings every repl-ping-replica-period.',
    unit: 's',
    queries: [[of('redis_master_last_io_seconds_ago'), '{{instance}}']],
  }),
  series({
    title: 'Replicas connected',
    description: 'Replicas that have a link to each server.',
    unit: 'short',
    queries: [[of('redis_connected_slaves'), '{{instance}}']],
  }),
  series({
    title: 'Backlog coverage',
    description:
      'How long a replica may be away and still resume without a full sync, at the present rate of writes.',
    unit: 's',
    queries: [[of('holdfast_backlog_coverage_seconds'), '{{instance}}']],
  }),
  series({
    title: 'Backlog',
    description: 'Size of the backlog and how much of it holds history.',
    unit: 'bytes',
    queries: [
      [of('redis_replication_backlog_bytes'), '{{instance}} size'],
      [of('redis_repl_backlog_history_bytes'), '{{instance}} history'],
    ],
  }),
  series({
    title: 'Synchronisations',
    description:
      'Synchronisations that each primary gave since its start: full, resumed, and refused to resume.',
    unit: 'short',
    queries: [
      [of('redis_replica_resyncs_full'), '{{instance}} full'],
      [of('redis_replica_partial_resync_accepted'), '{{instance}} resumed'],
      [of('redis_replica_partial_resync_denied'), '{{instance}} refused'],
    ],
  }),
  series({
    title: 'Duration of the last full sync',
    description: 'How long the last full synchronisation took that each server gave or received.',
    unit: 's',
    queries: [[of('holdfast_last_full_sync_seconds'), '{{instance}}']],
  }),
  series({
    title: 'Size of the last full sync',
    description: 'Bytes of the last full synchronisation that each server gave or received.',
    unit: 'bytes',
    queries: [[of('holdfast_last_full_sync_bytes'), '{{instance}}']],
  }),
  series({
    title: 'Buffers of replicas',
    description: 'Memory of the backlog and of what waits for replicas.',
    unit: 'bytes',
    queries: [
      [of('redis_mem_total_replication_buffers_bytes'), '{{instance}} in all'],
      [of('redis_mem_clients_slaves'), '{{instance}} waiting for replicas'],
    ],
  }),
  series({
    title: 'Clients dropped at their output limit',
    description: 'Clients per second that were closed because they did not take their replies, by class.',
    unit: 'ops',
    queries: [
      [
        `sum ${by('instance', 'class')} (${rate('holdfast_output_buffer_drops_total')})`,
        '{{instance}} {{class}}',
      ],
    ],
  }),
  series({
    title: 'Priority of replicas',
    description: 'replica-priority: the lowest is promoted first, 0 never.',
    unit: 'none',
    queries: [[of('redis_slave_priority'), '{{instance}}']],
  }),
]

export const replicationFailover: DashboardSpec = {
  name: 'replication-failover',
  title: 'Holdfast / Replication and failover',
  description: 'Who is primary, what the sentinels think of it, and how far the replicas are.',
  rows: [
    slo,
    { title: 'Sentinels', panels: sentinels },
    { title: 'Failovers', panels: failovers },
    { title: 'Replication', panels: replication },
    quorumWrites,
    proxies,
    sites,
  ],
}
