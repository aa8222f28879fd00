/* A cluster: whether all slots are served, how evenly its shards are loaded, resharding, and the bus. */
import type { DashboardSpec } from '../dashboard.ts'
import { series, stat, words } from '../panels.ts'
import { by, of, rate } from '../selectors.ts'
import { proxies } from './proxy.ts'
import { serviceLevels } from './slo.ts'

const owners = `${of('holdfast_cluster_slots_owned')} > 0`

/** The series of the primaries that have slots: one for each shard. */
const ofShards = (expr: string) => `${expr}\nand on (namespace, job, instance) ${owners}`

const state = [
  stat({
    title: 'State',
    description: 'cluster_state, the worst of all primaries with slots. Down: they answer CLUSTERDOWN.',
    unit: 'none',
    queries: [[`min ${by()} (${ofShards(of('redis_cluster_state'))})`, '{{job}}']],
    words: words({ 0: ['down', 'red'], 1: ['up', 'green'] }),
    none: 'no cluster',
  }),
  stat({
    title: 'Slots served',
    description: 'Slots with a working primary, as the node with the best view sees them. All are 16384.',
    unit: 'none',
    queries: [[`max ${by()} (${of('redis_cluster_slots_ok')})`, '{{job}}']],
    steps: ['red', [16_384, 'green']],
    none: 'no cluster',
  }),
  stat({
    title: 'Failed nodes',
    description: 'Nodes that a majority of the primaries cannot reach.',
    unit: 'none',
    queries: [[`max ${by()} (${of('redis_cluster_nodes_fail')})`, '{{job}}']],
    steps: ['green', [1, 'orange']],
    none: 'no cluster',
  }),
]

const shards = [
  series({
    title: 'Slots',
    description: 'The slots of each primary. Together they are 16384.',
    unit: 'none',
    queries: [[owners, '{{instance}}']],
    stacked: true,
  }),
  series({
    title: 'Keys',
    description: 'The keys of each shard. With even slots, a shard that stands out has a crowded hash tag.',
    unit: 'short',
    queries: [[ofShards(of('redis_db_keys')), '{{instance}}']],
  }),
  series({
    title: 'Memory',
    description: 'Memory that the primary of each shard uses. The fullest one reaches maxmemory first.',
    unit: 'bytes',
    queries: [[ofShards(of('redis_memory_used_bytes')), '{{instance}}']],
  }),
  series({
    title: 'Commands',
    description: 'Commands per second of each primary. A shard that stands out has a hot key.',
    unit: 'ops',
    queries: [[ofShards(rate('redis_commands_processed_total')), '{{instance}}']],
  }),
  series({
    title: 'Replicas',
    description: 'Replicas that are connected to the primary of each shard.',
    unit: 'none',
    decimals: 0,
    queries: [[ofShards(of('redis_connected_slaves')), '{{instance}}']],
  }),
  series({
    title: 'Redirects',
    description:
      'Replies that send a client elsewhere or refuse it. MOVED that does not end is a client that keeps no map of ' +
      'the slots.',
    unit: 'ops',
    queries: [
      [
        `sum ${by('err')} (${rate('redis_errors_total', 'err=~"MOVED|ASK|TRYAGAIN|CROSSSLOT|CLUSTERDOWN"')})`,
        '{{err}}',
      ],
    ],
  }),
]

const resharding = [
  series({
    title: 'Slots in atomic migrations',
    description: 'Slots that each node is exporting or importing with CLUSTER MIGRATESLOTS.',
    unit: 'none',
    decimals: 0,
    queries: [[of('holdfast_cluster_migrating_slots'), '{{instance}} {{operation}}']],
  }),
  series({
    title: 'Migrations ended',
    description: 'Atomic migrations by their outcome. Those that fail or are cancelled are rolled back.',
    unit: 'none',
    queries: [
      [
        `sum ${by('outcome')} (increase(${of('holdfast_cluster_migrations_ended_total', 'operation="export"')}[$__rate_interval]))`,
        '{{outcome}}',
      ],
    ],
  }),
  series({
    title: 'Open slots',
    description: 'Slots that are moving key by key, with MIGRATE. One that stays open was interrupted.',
    unit: 'none',
    decimals: 0,
    queries: [[`sum ${by('direction')} (${of('holdfast_cluster_open_slots')})`, '{{direction}}']],
  }),
]

const bus = [
  series({
    title: 'Known nodes',
    description: 'How many nodes each node knows. All lines lie on one another when they agree.',
    unit: 'none',
    decimals: 0,
    queries: [[of('redis_cluster_known_nodes'), '{{instance}}']],
    width: 6,
  }),
  series({
    title: 'Suspected nodes',
    description:
      'Nodes that each node cannot reach, before a majority agrees. One high line is cut off itself.',
    unit: 'none',
    decimals: 0,
    queries: [[of('redis_cluster_nodes_pfail'), '{{instance}}']],
    width: 6,
  }),
  series({
    title: 'Epoch',
    description: 'It rises with every election and every migration.',
    unit: 'none',
    decimals: 0,
    queries: [[`max ${by()} (${of('redis_cluster_current_epoch')})`, '{{job}}']],
    width: 6,
  }),
  series({
    title: 'Packets',
    description: 'Packets per second on the bus: heartbeats, and every PUBLISH once for each node.',
    unit: 'pps',
    queries: [
      [`sum ${by()} (${rate('redis_cluster_messages_sent_total')})`, '{{job}} sent'],
      [`sum ${by()} (${rate('redis_cluster_messages_received_total')})`, '{{job}} received'],
    ],
    width: 6,
  }),
]

export const clusterDashboard: DashboardSpec = {
  name: 'cluster',
  title: 'Holdfast / Cluster',
  description: 'Whether all slots are served, how evenly the shards are loaded, and what is moving.',
  rows: [
    { title: 'Service levels', panels: [...state, ...serviceLevels] },
    { title: 'Shards', panels: shards },
    { title: 'Resharding', panels: resharding },
    { title: 'The bus', panels: bus },
    proxies,
  ],
}
