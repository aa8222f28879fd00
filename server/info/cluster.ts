/**
 * INFO cluster, and the metrics of a cluster node: the fields of CLUSTER INFO under the names of the common
 * Redis exporter, and what only the node itself knows. Without cluster mode they have no samples.
 */
import {
  counter,
  field,
  gauge,
  type InfoField,
  information,
  metricOnly,
  rows,
} from '../../shared/info/field.ts'
import type { PacketType } from '../cluster/bus/packet.ts'
import type { Job, Outcome } from '../cluster/migration/job.ts'
import type { Topology } from '../cluster/topology.ts'
import type { Subject } from './subject.ts'

const GAUGES = {
  slots_assigned: 'Slots that have an owner.',
  slots_ok: 'Slots whose owner is neither suspected nor failed.',
  slots_pfail: 'Slots whose owner this node suspects.',
  slots_fail: 'Slots whose owner has failed.',
  nodes_pfail: 'Nodes that this node suspects.',
  nodes_fail: 'Nodes that have failed.',
  voting_nodes_pfail: 'Primaries with slots that this node suspects.',
  voting_nodes_fail: 'Primaries with slots that have failed.',
  known_nodes: 'Nodes that this node knows, itself included.',
  size: 'Primaries with slots.',
  current_epoch: 'The highest epoch that this node has seen.',
  my_epoch: 'The config epoch of its shard.',
  bus_auth: '1 when peers on the bus must prove a password.',
  unguarded_nodes: 'Nodes that are let onto the bus although they prove no password.',
  slot_versions: '1 when versions decide who owns a slot; 0 when config epochs do, as in Redis.',
}

/** The types of packets, as they are spelled in the name of a metric. */
const PACKETS: Readonly<Record<PacketType, string>> = {
  ping: 'ping',
  pong: 'pong',
  meet: 'meet',
  fail: 'fail',
  publish: 'publish',
  'auth-req': 'auth_req',
  'auth-ack': 'auth_ack',
  update: 'update',
  mfstart: 'mfstart',
  module: 'module',
  publishshard: 'publishshard',
}

const OPERATIONS: readonly Job['operation'][] = ['EXPORT', 'IMPORT']
const OUTCOMES: readonly Outcome[] = ['success', 'failed', 'cancelled']
const operationLabel = (operation: Job['operation']): string => (operation === 'EXPORT' ? 'export' : 'import')

function reported(name: string): (subject: Subject) => number | null {
  return ({ clusterInfo }) => {
    const text = clusterInfo.get(name)
    return text === undefined ? null : Number(text)
  }
}

function ofTopology<Value>(read: (topology: Topology) => Value): (subject: Subject) => Value | null {
  return ({ context: { node } }) => node.cluster && read(node.cluster.topology)
}

const messages = (['sent', 'received'] as const).flatMap(way => [
  metricOnly(
    reported(`cluster_stats_messages_${way}`),
    counter(`redis_cluster_messages_${way}_total`, `Packets ${way} on the bus.`),
  ),
  ...Object.entries(PACKETS).map(([type, name]) =>
    metricOnly(
      reported(`cluster_stats_messages_${type}_${way}`),
      gauge(`redis_cluster_stats_messages_${name}_${way}`, `Packets of the type ${type} ${way} on the bus.`),
    ),
  ),
])

const migrations: readonly InfoField<Subject>[] = [
  rows<Subject, { operation: Job['operation']; jobs: readonly Job[] }>({
    read: ({ context: { node } }) => {
      const running = node.slotMigrations?.jobs.filter(({ isOver }) => !isOver)
      if (running === undefined) return []
      return OPERATIONS.map(operation => ({
        operation,
        jobs: running.filter(job => job.operation === operation),
      }))
    },
    labels: ({ operation }) => ({ operation: operationLabel(operation) }),
    metrics: [
      gauge('holdfast_cluster_migrations', 'Atomic slot migrations under way.', ({ jobs }) => jobs.length),
      gauge('holdfast_cluster_migrating_slots', 'The slots that they move.', ({ jobs }) =>
        jobs.reduce((sum, { slots }) => sum + slots.length, 0),
      ),
    ],
  }),
  rows<Subject, { operation: Job['operation']; outcome: Outcome; count: number }>({
    read: ({ context: { node } }) => {
      const ended = node.slotMigrations?.ended
      if (ended === undefined) return []
      return OPERATIONS.flatMap(operation =>
        OUTCOMES.map(outcome => ({ operation, outcome, count: ended[operation][outcome] })),
      )
    },
    labels: ({ operation, outcome }) => ({ operation: operationLabel(operation), outcome }),
    metrics: [
      counter(
        'holdfast_cluster_migrations_ended_total',
        'Atomic slot migrations that have ended.',
        ({ count }) => count,
      ),
    ],
  }),
]

const PROXY_CODES = [
  'no-proxy',
  'proxy-down',
  'proxy-unready',
  'proxy-password',
  'proxy-full',
  'proxy-near-limit',
]

/** The nodes observe the proxies as sentinels do, so the same alerts hold. */
const proxyConditions = rows<Subject, [code: string, holds: boolean]>({
  read(subject) {
    const isUp = ofTopology(topology => topology.isUp)(subject) === true
    const found = subject.context.node.proxyViews?.roll.conditions(isUp)
    return found === undefined ? [] : PROXY_CODES.map(code => [code, found.includes(code)])
  },
  labels: ([code]) => ({ code }),
  metrics: [
    gauge(
      'holdfast_deployment_condition',
      '1 while this node sees the condition among the proxies of its cluster.',
      ([, holds]) => Number(holds),
    ),
  ],
})

export const CLUSTER: readonly InfoField<Subject>[] = [
  field(
    'cluster_enabled',
    s => s.server.store.bool('cluster-enabled'),
    gauge('redis_cluster_enabled', '1 on a node of a cluster.'),
  ),
  // The tools send PROXY LIST only to a node that has this.
  field('cluster_known_proxies', ({ context: { node } }) => node.proxyViews?.roll.list().length || null),
  proxyConditions,
  metricOnly(
    ofTopology(({ isUp }) => isUp),
    gauge('redis_cluster_state', '1 while the cluster is up for this node; else it answers CLUSTERDOWN.'),
  ),
  ...Object.entries(GAUGES).map(([name, help]) =>
    metricOnly(reported(`cluster_${name}`), gauge(`redis_cluster_${name}`, help)),
  ),
  ...messages,
  metricOnly(
    reported('total_cluster_links_buffer_limit_exceeded'),
    counter('holdfast_cluster_link_overflows_total', 'Links closed for cluster-link-sendbuf-limit.'),
  ),
  information(
    'holdfast_cluster_node_info',
    'The IDs of this node and of its shard.',
    ofTopology(({ myself }) => ({ node_id: myself.id, shard_id: myself.shardId })),
  ),
  metricOnly(
    ofTopology(({ myself }) => myself.slotCount),
    gauge('holdfast_cluster_slots_owned', 'Slots of this node; 0 on a replica.'),
  ),
  rows<Subject, [direction: string, count: number]>({
    read: subject =>
      ofTopology(({ migrating, importing }) =>
        Object.entries({ migrating: migrating.size, importing: importing.size }),
      )(subject) ?? [],
    labels: ([direction]) => ({ direction }),
    metrics: [
      gauge('holdfast_cluster_open_slots', 'Slots opened with CLUSTER SETSLOT.', ([, count]) => count),
    ],
  }),
  ...migrations,
]
