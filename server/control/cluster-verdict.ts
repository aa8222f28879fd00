/** The verdict on a cluster, from this node's table and the INFO of all nodes. */
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { clusterRoster, listed, ofCluster, type SeenShard } from '../../shared/health/cluster.ts'
import type { Code } from '../../shared/health/conditions.ts'
import type { Fields } from '../../shared/health/fields.ts'
import { type Heard, LAG_LIMITS } from '../../shared/health/observation.ts'
import { reports } from '../../shared/health/process.ts'
import { replicaRow, type Seen, serverRow } from '../../shared/health/report.ts'
import { loginOf, type Outlook, outlookOf } from '../../shared/health/roster.ts'
import { distinctProxies } from '../../shared/health/shard-proxies.ts'
import { type Problem, problem, type Verdict, verdictOf } from '../../shared/health/verdict.ts'
import { count } from '../../shared/health/words.ts'
import type { HeardProxy } from '../../shared/replication/briefing.ts'
import { giveUpShards, hostAndPort } from '../../shared/replication/remedies.ts'
import type { Cluster } from '../cluster/cluster.ts'
import { NodeFlag } from '../cluster/cluster-node.ts'
import { isEmptied, whereIs } from '../cluster/core/advice.ts'
import { isBusy } from '../cluster/core/detection.ts'
import type { GossipNode } from '../cluster/core/state.ts'
import { nameOf } from '../cluster/shown-names.ts'

export function clusterVerdict(
  { state, topology }: Cluster,
  infoOf: (node: GossipNode) => Fields | Error,
  heardProxies: readonly HeardProxy[] = [],
): Verdict & Outlook {
  const { myself } = topology
  const nodes = [...state.members.values()].filter(node => !node.has(NodeFlag.handshake))
  const heard = (node: GossipNode): Heard<Fields> => ({
    where: nameOf(node),
    aliases: [hostAndPort(node.ip, node.tcpPort || node.tlsPort)],
    answer: infoOf(node),
  })
  const seen = (node: GossipNode): Seen => ({
    isDown: node !== myself && (node.isFailing || !node.outbound?.isOpen),
    isBusy: isBusy(state, node),
    isLinked: null,
  })
  const shardOf = (primary: GossipNode): SeenShard => ({
    slotCount: primary.slotCount,
    servers: [primary, ...primary.replicas].map(heard),
    primary: serverRow(heard(primary), seen(primary)),
    replicas: [...primary.replicas].map(node =>
      replicaRow(heard(node), heard(primary), seen(node), node.has(NodeFlag.noFailover) ? 0 : null),
    ),
    givingUp: giveUpShards(whereIs(myself), [primary.id]),
    isEmptied: isEmptied(primary),
  })
  const says = (node: GossipNode, code: Code): boolean => {
    const info = infoOf(node)
    return !(info instanceof Error) && reports(info, code)
  }
  const isDown = (node: GossipNode): boolean =>
    node === myself ? !topology.isUp : says(node, 'cluster-down')
  const open = nodes.filter(node => says(node, 'open-slots')).map(nameOf)
  const primaries = nodes.filter(node => node.isPrimary)
  const unassigned = SLOT_COUNT - primaries.reduce((sum, { slotCount }) => sum + slotCount, 0)
  const proxies = distinctProxies(heardProxies)
  const cluster = { shards: primaries.map(shardOf), down: nodes.filter(isDown).map(nameOf), proxies }
  const idle = (node: GossipNode): Problem =>
    seen(node).isDown
      ? problem('replica-down', nameOf(node), `${nameOf(node)} is down, and has no slots.`)
      : problem('no-slots', nameOf(node), `The primary ${nameOf(node)} has no slots.`)
  const verdict = verdictOf([
    ...ofCluster(cluster, count(unassigned, 'slot'), LAG_LIMITS),
    ...(open.length > 0 ? [problem('open-slots', null, `Slots are open at ${listed(open)}.`)] : []),
    ...primaries.filter(node => node.slotCount === 0).map(idle),
  ])
  return { ...verdict, ...outlookOf(clusterRoster(cluster.shards, proxies)), ...loginOf(nodes.map(heard)) }
}
