/** GET /api/v1/cluster and its events: what this node knows from the bus. The topology page shows it. */

import type { FastifyInstance } from 'fastify'
import { flag, integer, list, orNull, shape, text, time } from '../../shared/control/answers.ts'
import { STATE } from '../../shared/control/api.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { NodeFlag } from '../cluster/cluster-node.ts'
import type { GossipNode } from '../cluster/core/state.ts'
import { addressOf } from '../cluster/shown-names.ts'
import type { Subject } from '../info/subject.ts'
import { publishedName } from '../quorum/status.ts'
import { type ClusterEvents, EVENT_KINDS } from './cluster-events.ts'

const NODE = shape({
  id: text,
  address: { ...text, description: 'With its host name, if it announces one; empty if unknown.' },
  health: { type: 'string', enum: ['online', 'disconnected', 'suspected', 'failed'] },
  offset: { ...integer, description: 'Of replication, as of its last heartbeat.' },
})

const CLUSTER = shape({
  my_id: text,
  serving: { ...flag, description: 'cluster_state is ok.' },
  current_epoch: text,
  quorum_writes: { ...text, description: "This node's mode." },
  quorum_state: text,
  shards: list(shape({ slots: list(list(integer)), primary: NODE, replicas: list(NODE) })),
  moves: {
    ...list(shape({ slots: integer, from: text, to: text, state: orNull(text) })),
    description: 'Those in which this node takes part. Without a state the slot was opened by SETSLOT.',
  },
})

export function clusterRoute(app: FastifyInstance, cluster: Cluster, look: () => Subject): void {
  const schema = {
    summary: 'The shards, their slots and nodes.',
    tags: ['state'],
    response: { 200: CLUSTER },
  }
  app.get('/cluster', { config: STATE, schema }, async () => clusterView(cluster, look()))
}

export function clusterEventsRoute(app: FastifyInstance, events: ClusterEvents): void {
  const schema = {
    summary: 'The latest changes of nodes, roles and slots since this node started, the oldest first.',
    tags: ['events'],
    response: { 200: list(shape({ id: integer, at: time, kind: { ...text, enum: EVENT_KINDS }, text })) },
  }
  app.get('/cluster/events', { config: STATE, schema }, async () => events.latest)
}

function clusterView(cluster: Cluster, { context, server }: Subject) {
  const { topology, state } = cluster
  const { myself } = topology
  const { quorum, slotMigrations } = context.node
  const describe = (node: GossipNode) => ({
    id: node.id,
    address: addressOf(node),
    health: healthOf(node, myself),
    offset: cluster.offsetOf(node),
  })
  const ranges = Map.groupBy(cluster.ranges(), ({ owner }) => owner)
  const owners = [...ranges.keys()]
  const idle = [...state.members.values()].filter(
    node => node.isPrimary && !ranges.has(node) && !node.has(NodeFlag.handshake),
  )
  // A primary that has been replaced stays one until it returns.
  const byHeir = Map.groupBy(idle, node => owners.find(({ shardId }) => shardId === node.shardId))
  const open = (from: GossipNode, to: GossipNode) => ({ slots: 1, from: from.id, to: to.id, state: null })
  return {
    my_id: myself.id,
    serving: topology.isUp,
    current_epoch: String(state.currentEpoch),
    quorum_writes: server.settings.quorumWrites,
    quorum_state: publishedName(quorum.state),
    shards: [...owners, ...(byHeir.get(undefined) ?? [])].map(primary => ({
      slots: (ranges.get(primary) ?? []).map(({ first, last }) => [first, last]),
      primary: describe(primary),
      replicas: [...primary.replicas, ...(byHeir.get(primary) ?? [])].map(describe),
    })),
    moves: [
      ...(slotMigrations?.jobs ?? [])
        .filter(({ isOver }) => !isOver)
        .map(job => ({ slots: job.slots.length, from: job.sourceId, to: job.targetId, state: job.state })),
      ...topology.migrating.values().map(target => open(myself, target)),
      ...topology.importing.values().map(source => open(source, myself)),
    ],
  }
}

function healthOf(node: GossipNode, myself: GossipNode): string {
  if (node.has(NodeFlag.fail)) return 'failed'
  if (node.has(NodeFlag.pfail)) return 'suspected'
  return node === myself || node.outbound?.isOpen ? 'online' : 'disconnected'
}
