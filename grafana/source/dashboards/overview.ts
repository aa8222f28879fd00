/* An overview of the deployment: traffic, clients, keys, and the resources that its processes use. */
import type { DashboardSpec } from '../dashboard.ts'
import { series, stat, words } from '../panels.ts'
import { by, of, quantile, rate } from '../selectors.ts'
import { slo } from './slo.ts'

const hits = rate('redis_keyspace_hits_total')
const misses = rate('redis_keyspace_misses_total')

const traffic = [
  series({
    title: 'Commands',
    description: 'Commands per second that each process ran, replication and monitoring included.',
    unit: 'ops',
    queries: [[rate('redis_commands_processed_total'), '{{instance}}']],
  }),
  series({
    title: 'Commands by name',
    description: 'The ten commands that are called most, calls per second.',
    unit: 'ops',
    queries: [[`topk ${by()} (10, sum ${by('cmd')} (${rate('redis_commands_total')}))`, '{{cmd}}']],
    stacked: true,
  }),
  series({
    title: 'Time per call',
    description:
      'Average execution time of a call, the ten slowest commands. Waiting in the socket is not in it.',
    unit: 's',
    queries: [
      [
        `topk ${by()} (10, sum ${by('cmd')} (${rate('redis_commands_duration_seconds_total')})\n` +
          `/ sum ${by('cmd')} (${rate('redis_commands_total')}))`,
        '{{cmd}}',
      ],
    ],
  }),
  series({
    title: 'Time by command',
    description:
      'Share of one processor that each command takes, the ten greatest. 100% is a server that is full.',
    unit: 'percentunit',
    queries: [
      [
        `topk ${by()} (10, sum ${by('instance', 'cmd')} (${rate('redis_commands_duration_seconds_total')}))`,
        '{{instance}} {{cmd}}',
      ],
    ],
    stacked: true,
  }),
  series({
    title: 'Hit ratio',
    description: 'Share of look-ups that found their key.',
    unit: 'percentunit',
    queries: [[`${hits} / (${hits} + ${misses})`, '{{instance}}']],
    max: 1,
  }),
  series({
    title: 'Network',
    description: 'Bytes per second received and sent, clients and replication together.',
    unit: 'Bps',
    queries: [
      [rate('redis_net_input_bytes_total'), '{{instance}} in'],
      [rate('redis_net_output_bytes_total'), '{{instance}} out'],
    ],
  }),
  series({
    title: 'Error replies',
    description: 'Error replies per second by their first word: OOM, READONLY, LOADING, WRONGTYPE ...',
    unit: 'ops',
    queries: [[`sum ${by('instance', 'err')} (${rate('redis_errors_total')})`, '{{instance}} {{err}}']],
  }),
  series({
    title: 'Calls refused or failed',
    description:
      'Calls per second that were refused before they ran (role, memory, rights), or ended in an error.',
    unit: 'ops',
    queries: [
      [`sum ${by('instance')} (${rate('redis_commands_rejected_calls_total')})`, '{{instance}} refused'],
      [`sum ${by('instance')} (${rate('redis_commands_failed_calls_total')})`, '{{instance}} failed'],
    ],
  }),
  series({
    title: 'Slow commands',
    description: 'Entries per second that the slow log received; SLOWLOG GET has them.',
    unit: 'ops',
    queries: [[rate('redis_slowlog_last_id'), '{{instance}}']],
  }),
]

const clients = [
  series({
    title: 'Clients',
    description: 'Connections, without those of replicas, and the limit that maxclients sets.',
    unit: 'short',
    queries: [
      [of('redis_connected_clients'), '{{instance}}'],
      [`max ${by()} (${of('redis_config_maxclients')})`, '{{job}} maxclients'],
    ],
  }),
  series({
    title: 'Connections',
    description: 'Connections per second that were accepted, and those turned away because of maxclients.',
    unit: 'cps',
    queries: [
      [rate('redis_connections_received_total'), '{{instance}} accepted'],
      [rate('redis_rejected_connections_total'), '{{instance}} turned away'],
    ],
  }),
  series({
    title: 'Waiting clients and subscriptions',
    description: 'Clients inside a blocking command; channels and patterns that somebody is subscribed to.',
    unit: 'short',
    queries: [
      [of('redis_blocked_clients'), '{{instance}} blocked'],
      [of('redis_pubsub_channels'), '{{instance}} channels'],
      [of('redis_pubsub_patterns'), '{{instance}} patterns'],
    ],
  }),
]

const keys = [
  series({
    title: 'Keys',
    description: 'Keys of each database that has any.',
    unit: 'short',
    queries: [[`${of('redis_db_keys')} > 0`, '{{instance}} {{db}}']],
  }),
  series({
    title: 'Keys with an expiry',
    description: 'Share of the keys that have a time to live.',
    unit: 'percentunit',
    queries: [
      [
        `sum ${by('instance')} (${of('redis_db_keys_expiring')})\n/ (sum ${by('instance')} (${of('redis_db_keys')}) > 0)`,
        '{{instance}}',
      ],
    ],
    max: 1,
  }),
  series({
    title: 'Keys that went',
    description:
      'Keys per second that were deleted because their time was over, or evicted for want of memory.',
    unit: 'ops',
    queries: [
      [rate('redis_expired_keys_total'), '{{instance}} expired'],
      [rate('redis_evicted_keys_total'), '{{instance}} evicted'],
    ],
  }),
]

const processes = [
  series({
    title: 'Lateness of the event loop',
    description: 'How late a timer ran: what a request may have to wait before it is looked at.',
    unit: 's',
    queries: [
      [quantile(0.5, 'holdfast_event_loop_lag_seconds'), '{{instance}} p50'],
      [quantile(0.99, 'holdfast_event_loop_lag_seconds'), '{{instance}} p99'],
    ],
  }),
  series({
    title: 'Garbage collection',
    description:
      'Share of the time that garbage collections of each kind took. The data is not in their heap.',
    unit: 'percentunit',
    queries: [
      [`sum ${by('instance', 'kind')} (${rate('holdfast_gc_pause_seconds_sum')})`, '{{instance}} {{kind}}'],
    ],
  }),
  series({
    title: 'Longest garbage collections',
    description: 'The 99th percentile of the pauses for garbage collection, all kinds together.',
    unit: 's',
    queries: [[quantile(0.99, 'holdfast_gc_pause_seconds'), '{{instance}}']],
  }),
  series({
    title: 'Processor',
    description: 'Processors used, all threads of the process; 100% is one of them.',
    unit: 'percentunit',
    queries: [
      [rate('redis_cpu_user_seconds_total'), '{{instance}} user'],
      [rate('redis_cpu_sys_seconds_total'), '{{instance}} system'],
    ],
  }),
  series({
    title: 'Uptime',
    description: 'Time since the start of each process; a fall to zero is a restart.',
    unit: 's',
    queries: [[of('redis_uptime_in_seconds'), '{{instance}}']],
  }),
  series({
    title: 'Refused and paused writes',
    description:
      'Servers where a write would get an error (every replica; a primary with MISCONF or NOREPLICAS), or would ' +
      'wait (CLIENT PAUSE, a planned failover).',
    unit: 'bool_yes_no',
    queries: [
      [of('holdfast_writes_refused'), '{{instance}} refused'],
      [of('holdfast_writes_paused'), '{{instance}} paused'],
    ],
    max: 1,
  }),
  stat({
    title: 'Builds',
    description:
      'Processes of each version and commit. Two of them are a rolling update on its way, or one that stopped.',
    unit: 'none',
    queries: [
      [`count ${by('version', 'commit')} (${of('holdfast_build_info')})`, 'Holdfast {{version}} {{commit}}'],
    ],
    width: 12,
    name: true,
  }),
  stat({
    title: 'Loading',
    description: 'Servers that load their data set and answer LOADING meanwhile.',
    unit: 'none',
    queries: [[`max ${by('instance')} (${of('redis_loading_dump_file')})`, '{{instance}}']],
    words: words({ 0: ['loaded', 'green'], 1: ['loading', 'orange'] }),
    width: 12,
    name: true,
  }),
]

export const overview: DashboardSpec = {
  name: 'overview',
  title: 'Holdfast / Overview',
  description: 'What the deployment does, who uses it, and what it costs.',
  rows: [
    slo,
    { title: 'Traffic', panels: traffic },
    { title: 'Clients', panels: clients },
    { title: 'Keys', panels: keys },
    { title: 'Processes', panels: processes },
  ],
}
