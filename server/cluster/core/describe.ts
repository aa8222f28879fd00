/** The state as lines of nodes.conf and CLUSTER NODES. */
import { NodeFlag } from '../cluster-node.ts'
import type { NodeLine, NodesFile } from '../nodes-file.ts'
import { registersOf } from './ownership/registers.ts'
import { type ClusterState, type GossipNode, NEVER } from './state.ts'

/** A time of the core by the wall clock; 0 for none. */
export function wallTime(state: ClusterState, time: number | null): number {
  return time === null || time === NEVER ? 0 : Math.round(state.facts.wallMs() - (state.now - time))
}

export function nodeLines(state: ClusterState, nodes: readonly GossipNode[]): NodeLine[] {
  const { myself, topology } = state
  const ranges = Map.groupBy(topology.ranges(), ({ owner }) => owner)
  const moving = (node: GossipNode, slots: Map<number, GossipNode>): [number, string][] =>
    node === myself ? [...slots].sort(([a], [b]) => a - b).map(([slot, { id }]) => [slot, id]) : []
  return nodes.map(node => ({
    id: node.id,
    ip: node.ip,
    tcpPort: node.tcpPort,
    tlsPort: node.tlsPort,
    busPort: node.busPort,
    hostname: node.hostname,
    humanName: node.humanName,
    shardId: node.shardId,
    flags: node.flags,
    primary: node.primary?.id ?? null,
    pingSent: wallTime(state, node.pingSent),
    pongReceived: wallTime(state, node.pongReceived),
    configEpoch: (node.primary ?? node).configEpoch,
    isConnected: node === myself || node.outbound?.isOpen === true,
    slots: (ranges.get(node) ?? []).map(({ first, last }) => [first, last]),
    migrating: moving(node, topology.migrating),
    importing: moving(node, topology.importing),
  }))
}

export function nodesFile(state: ClusterState): NodesFile {
  const nodes = [...state.members.values()].filter(node => !node.has(NodeFlag.handshake))
  return {
    nodes: nodeLines(state, nodes),
    currentEpoch: state.currentEpoch,
    lastVoteEpoch: state.lastVoteEpoch,
    unclaimed: [...state.unclaimed].sort((a, b) => a - b),
    registers: state.usesRegisters ? registersOf(state).text : null,
  }
}
