/** The replies that describe a cluster. */
import type { Args } from '../../../shared/resp/args.ts'
import type { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { usesIpv6, usesTls } from '../../cluster/client-network.ts'
import type { Cluster } from '../../cluster/cluster.ts'
import { NodeFlag } from '../../cluster/cluster-node.ts'
import type { GossipNode } from '../../cluster/core/state.ts'
import type { NodeContext } from '../../subsystems.ts'
import { readId } from './subcommand.ts'

/** Null after an error reply. */
function readNode(reply: ReplyWriter, args: Args, cluster: Cluster): GossipNode | null {
  const node = cluster.node(readId(args, 2))
  if (node === null) reply.error(`ERR Unknown node ${readId(args, 2)}`)
  return node
}

function lines({ server, client }: NodeContext, cluster: Cluster, nodes: readonly GossipNode[]): string[] {
  return cluster.describe(nodes, usesTls(server.store, client), usesIpv6(client))
}

/** A map of the fields that have a value. */
function replyFields(reply: ReplyWriter, fields: Record<string, string | number | null>): void {
  const present = Object.entries(fields).filter(([, value]) => value !== null)
  reply.map(present.length)
  for (const [name, value] of present) {
    reply.bulkText(name)
    if (typeof value === 'number') reply.integer(value)
    else reply.bulkText(value!)
  }
}

export function replyReplicas(ctx: NodeContext, args: Args, cluster: Cluster): void {
  const { reply } = ctx
  const node = readNode(reply, args, cluster)
  if (node === null) return
  if (node.isReplica) return reply.error('ERR The specified node is not a master')
  reply.array(node.replicas.length)
  for (const line of lines(ctx, cluster, node.replicas)) reply.bulkText(line)
}

export function replyLinks({ reply }: NodeContext, _: Args, cluster: Cluster): void {
  const links = [...cluster.state.members.values()].flatMap(node => [node.outbound, node.inbound])
  const present = links.filter(link => link !== null)
  reply.array(present.length)
  for (const link of present) {
    const unsent = cluster.bus.unsent(link)
    replyFields(reply, {
      direction: link.isInbound ? 'from' : 'to',
      node: link.node!.id,
      'create-time': cluster.createTime(link),
      events: `${link.isOpen ? 'r' : ''}${unsent > 0 || !link.isOpen ? 'w' : ''}`,
      'send-buffer-allocated': unsent,
      'send-buffer-used': unsent,
    })
  }
}

export function replySlots({ reply, server, client }: NodeContext, _: Args, cluster: Cluster): void {
  const { topology } = cluster
  const { endpointType } = topology
  const [tls, ipv6] = [usesTls(server.store, client), usesIpv6(client)]
  const ranges = cluster.ranges()
  reply.array(ranges.length)
  for (const { first, last, owner } of ranges) {
    const nodes = [owner, ...owner.replicas.filter(node => healthOf(cluster, node) === 'online')]
    reply.array(2 + nodes.length)
    reply.integer(first)
    reply.integer(last)
    for (const node of nodes) {
      reply.array(4)
      if (endpointType === 'unknown-endpoint') reply.null()
      else reply.bulkText(topology.endpoint(node, ipv6))
      reply.integer(node.port(tls))
      reply.bulkText(node.id)
      replyFields(reply, {
        ip: endpointType === 'ip' ? null : node.clientIp(ipv6),
        hostname: endpointType === 'hostname' ? null : node.hostname || null,
      })
    }
  }
}

export function replyShards({ reply, client }: NodeContext, _: Args, cluster: Cluster): void {
  const ipv6 = usesIpv6(client)
  const members = [...cluster.state.members.values()].filter(node => !node.has(NodeFlag.handshake))
  // Nodes of Redis 7.0 do not tell their shard, so two with slots may have been given the same.
  const heads = members.filter(node => node.isVoter)
  const shards = Map.groupBy(members, node => {
    const top = node.primary ?? node
    return top.isVoter ? top : (heads.find(({ shardId }) => shardId === top.shardId) ?? top)
  })
  const ranges = Map.groupBy(cluster.ranges(), ({ owner }) => owner)
  reply.array(shards.size)
  for (const [head, nodes] of shards) {
    const slots = (ranges.get(head) ?? []).flatMap(({ first, last }) => [first, last])
    reply.map(2)
    reply.bulkText('slots')
    reply.array(slots.length)
    for (const slot of slots) reply.integer(slot)
    reply.bulkText('nodes')
    reply.array(nodes.length)
    for (const node of [head, ...nodes.filter(each => each !== head)]) {
      replyFields(reply, {
        id: node.id,
        port: node.port(false) || null,
        'tls-port': node.port(true) || null,
        ip: node.clientIp(ipv6),
        endpoint: cluster.topology.endpoint(node, ipv6),
        hostname: node.hostname || null,
        role: node.isReplica ? 'replica' : 'master',
        'replication-offset': cluster.offsetOf(node),
        health: healthOf(cluster, node),
      })
    }
  }
}

function healthOf(cluster: Cluster, node: GossipNode): 'fail' | 'loading' | 'online' {
  if (node.has(NodeFlag.fail)) return 'fail'
  return node.isReplica && cluster.offsetOf(node) === 0 ? 'loading' : 'online'
}

export function countFailureReports({ reply }: NodeContext, args: Args, cluster: Cluster): void {
  const node = readNode(reply, args, cluster)
  if (node !== null) reply.integer(cluster.failureReports(node))
}

export function replyNodes(ctx: NodeContext, _: Args, cluster: Cluster): void {
  ctx.reply.verbatim('txt', `${lines(ctx, cluster, [...cluster.state.members.values()]).join('\n')}\n`)
}
