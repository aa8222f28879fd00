/** The texts of CLUSTER INFO and CLUSTER NODES. */
import type { Bus } from './bus/bus.ts'
import { PACKET_TYPES } from './bus/packet.ts'
import { NodeFlag } from './cluster-node.ts'
import { nodeLines } from './core/describe.ts'
import { isBusy } from './core/detection.ts'
import type { ClusterState, GossipNode } from './core/state.ts'
import { formatNode } from './nodes-file.ts'

type Field = [string, string | number | bigint]

export function clusterInfo(state: ClusterState, bus: Bus): string {
  const { myself, topology } = state
  const nodes = [...state.members.values()]
  const voters = state.voters()
  const flagged = (among: GossipNode[], flag: number): GossipNode[] => among.filter(node => node.has(flag))
  const slots = (owners: GossipNode[]): number => owners.reduce((sum, { slotCount }) => sum + slotCount, 0)
  const messages = (way: 'sent' | 'received'): Field[] => [
    ...PACKET_TYPES.filter(type => bus[way].has(type)).map(
      (type): Field => [`stats_messages_${type}_${way}`, bus[way].get(type)!],
    ),
    [`stats_messages_${way}`, bus[way].values().reduce((sum, count) => sum + count, 0)],
  ]
  const fields: Field[] = [
    ['state', topology.isUp ? 'ok' : 'fail'],
    ['slots_assigned', slots(voters)],
    ['slots_ok', slots(voters.filter(node => !node.isFailing))],
    ['slots_pfail', slots(flagged(voters, NodeFlag.pfail))],
    ['slots_fail', slots(flagged(voters, NodeFlag.fail))],
    ['nodes_pfail', flagged(nodes, NodeFlag.pfail).length],
    ['nodes_fail', flagged(nodes, NodeFlag.fail).length],
    ['voting_nodes_pfail', flagged(voters, NodeFlag.pfail).length],
    ['voting_nodes_fail', flagged(voters, NodeFlag.fail).length],
    ['known_nodes', nodes.length],
    ['size', voters.length],
    ['current_epoch', state.currentEpoch],
    ['my_epoch', (myself.primary ?? myself).configEpoch],
    ['bus_auth', Number(bus.guard.isOn)],
    ['unguarded_nodes', bus.guard.isOn ? bus.guard.unguardedCount : 0],
    ['slot_versions', state.usesRegisters ? 1 : 0],
    ...messages('sent'),
    ...messages('received'),
    ...displaced(state),
  ]
  const busy = nodes.filter(node => isBusy(state, node))
  if (busy.length > 0) fields.push(['busy_nodes', busy.map(({ id }) => id).join()])
  const lines = fields.map(([name, value]) => `cluster_${name}:${value}\r\n`)
  return `${lines.join('')}total_cluster_links_buffer_limit_exceeded:${bus.overflows}\r\n`
}

/**
 * Only Holdfast has these lines. CLUSTER NODES has no address for such a node, and `holdfast cluster fix`
 * looks there for its empty successor.
 */
function displaced(state: ClusterState): Field[] {
  const voters = state.voters()
  return state
    .peers()
    .filter(node => node.displacedFrom !== null && node.has(NodeFlag.noAddress))
    .map(({ id, shardId, primary, displacedFrom }, at) => {
      const { ip, tcpPort, tlsPort } = displacedFrom!
      const owner = voters.find(node => node.shardId === shardId) ?? primary
      const ports = `port=${tcpPort},tls-port=${tlsPort}`
      return [`displaced_node${at}`, `id=${id},ip=${ip},${ports},primary=${owner?.id ?? id}`]
    })
}

export function clusterNodes(
  state: ClusterState,
  nodes: readonly GossipNode[],
  tls: boolean,
  ipv6: boolean,
): string[] {
  return nodeLines(state, nodes).map((line, i) => {
    const node = nodes[i]!
    return formatNode(
      { ...line, ip: node.clientIp(ipv6), tcpPort: node.port(false), tlsPort: node.port(true) },
      tls,
    )
  })
}
