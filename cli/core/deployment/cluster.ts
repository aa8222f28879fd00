/** Puts a cluster together from what its nodes have said. A node is known by its ID, never by its address. */

import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import type { NodeLine } from '../../../server/cluster/nodes-file.ts'
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { Fields } from '../../../shared/health/fields.ts'
import { shareSyncSet } from '../../../shared/replication/sync-set-summary.ts'
import { Mistake } from '../errors/mistake.ts'
import { addressText } from '../io/address.ts'
import {
  answers,
  type Cluster,
  type ClusterNode,
  type ClusterShard,
  type Contact,
  failureOf,
  type Hear,
  isSameProcess,
  type Member,
  type Place,
  primaryOf,
  type Server,
  Unasked,
  unheard,
} from './model.ts'
import { beforeShards, notListed } from './shard-proxies.ts'
import { authorityIn } from './site.ts'

/** The server has no cluster mode. */
export class Standalone extends Mistake {}

export function has({ flags }: NodeLine, wanted: number): boolean {
  return (flags & wanted) !== 0
}

export function ownLine({ table }: Server): NodeLine | undefined {
  return table?.lines.find(line => has(line, NodeFlag.myself))
}

/** Undefined if it answers in cluster mode. */
export function whyNoNode(server: Server): Mistake | undefined {
  const { where, info } = server
  if (info === null || info.isCluster) return failureOf(server)
  if (info.isSentinel) return new Mistake(`${where} is a sentinel, not a node of a cluster.`)
  const remedy = 'start it with "cluster-enabled yes"'
  return beforeShards(where, info) ?? new Standalone(`${where} is not in cluster mode; ${remedy}.`)
}

/**
 * Begins with the seed that knows most, and has every node that any node names. Blank seeds do no harm,
 * and a proxy stands for the primaries.
 */
export function assembleCluster(
  hear: Hear,
  contacts: readonly Contact[],
  also: readonly Contact[],
): Cluster | Mistake {
  const hearAt = (place: Place): Server => hear({ ...place, kind: 'server' })
  const asked: Server[] = []
  for (const server of contacts.map(hearAt)) {
    const primaries = beforeShards(server.where, server.info)?.primaries
    if (primaries === undefined) asked.push(server)
    for (const { host, nodeId, port } of primaries ?? []) {
      const primary = hearAt({ host, port })
      if ((ownLine(primary)?.id ?? nodeId) !== nodeId) return notListed(primary.where)
      asked.push(primary)
    }
  }
  const aliases = also.map(hear)
  const seeds = asked.flatMap((server): ClusterNode[] => {
    const line = ownLine(server)
    return line === undefined ? [] : [{ ...server, id: line.id, line }]
  })
  const [first] = seeds.toSorted((a, b) => knowledge(b) - knowledge(a))
  if (first === undefined) return whyNoSeed(asked)
  const nodes = new Map([[first.id, first]])
  for (const { table } of nodes.values()) {
    for (const line of table?.lines ?? []) {
      const { id, hostname } = line
      const known = nodes.get(id)
      if (known === undefined) nodes.set(id, seeds.find(seed => seed.id === id) ?? visit(hear, line))
      // Gossip has no names, so only those who have met a silent node know its name.
      else if (!answers(known) && known.line.hostname === '' && hostname !== '')
        nodes.set(id, visit(hear, { ...known.line, hostname }))
    }
  }
  const stranger = seeds.find(({ id, line }) => !nodes.has(id) && line.slots.length > 0)
  if (stranger === undefined) return clusterOf([...nodes.values()], aliases)
  return new Mistake(`${first.where} and ${stranger.where} belong to different clusters.`)
}

function knowledge({ table }: ClusterNode): number {
  const ranges = table!.lines.flatMap(({ slots }) => slots)
  return ranges.reduce((sum, [first, last]) => sum + last - first + 1, table!.lines.length)
}

function whyNoSeed(asked: readonly Server[]): Mistake {
  if (asked.length === 0) return new Mistake('Name a node of the cluster.')
  const reasons = asked.map(each => whyNoNode(each)?.message ?? `${each.where} is loading its data.`)
  return (
    asked.map(whyNoNode).find(why => why instanceof Standalone) ?? new Mistake(reasons.slice(0, 3).join(' '))
  )
}

/** Another node answers at a node's address. */
export class Displaced extends Mistake {}

/** Tries the IP address, and then the announced name: either may be stale, or lack a certificate. */
export function visit(hear: Hear, line: NodeLine): ClusterNode {
  const { id } = line
  let silent: Server | undefined
  for (const place of placesIn(line)) {
    const server = hear({ kind: 'server', ...place })
    const failure = whyNoNode(server)
    const own = ownLine(server) ?? line
    if (failure === undefined && own.id === id)
      return { ...server, id, line: { ...own, ip: own.ip || line.ip } }
    silent ??= unheard(server, failure ?? new Displaced(`Another node than ${id} is at ${server.where}.`))
    if (failure instanceof Unasked) break
  }
  if (silent !== undefined) return { ...silent, id, line, aliases: placesIn(line).map(addressText) }
  const why = new Mistake(`The node ${id} has no known address.`)
  return { ...unheard({ kind: 'server', host: '', port: line.tcpPort }, why), where: id, id, line }
}

function placesIn({ ip, hostname, tcpPort: port }: NodeLine): Place[] {
  return [ip, hostname].filter(host => host !== '' && port > 0).map(host => ({ host, port }))
}

/**
 * Of two claims on a slot, that with the higher epoch counts.
 * @param aliases further places at which some of them have answered
 */
export function clusterOf(found: readonly ClusterNode[], aliases: readonly Member[] = []): Cluster {
  const nodes = found.toSorted((a, b) => (a.where < b.where ? -1 : 1))
  const primaries = nodes.filter(({ line }) => has(line, NodeFlag.primary))
  const byEpoch = primaries.toSorted((a, b) => Number(a.line.configEpoch - b.line.configEpoch))
  const homes = new Map(nodes.map(node => [node, homeOf(node, byEpoch)]))
  const owners: (ClusterNode | undefined)[] = new Array(SLOT_COUNT).fill(undefined)
  for (const node of byEpoch) {
    for (const [first, last] of node.line.slots) owners.fill(homes.get(node), first, last + 1)
  }
  const slots = new Map<ClusterNode | undefined, number[]>()
  for (let slot = 0; slot < SLOT_COUNT;) {
    const owner = owners[slot]
    const own = slots.get(owner) ?? []
    slots.set(owner, own)
    while (slot < SLOT_COUNT && owners[slot] === owner) own.push(slot++)
  }
  const shards = primaries
    .filter(node => homes.get(node) === node)
    .map(primary => {
      const replicas = nodes.filter(node => node !== primary && homes.get(node) === primary)
      return { ...shardFrom(primary, replicas, aliases), slots: slots.get(primary) ?? [] }
    })
  shards.sort((a, b) => (a.slots[0] ?? SLOT_COUNT) - (b.slots[0] ?? SLOT_COUNT))
  return { isCluster: true, nodes, shards, unassigned: slots.get(undefined) ?? [] }
}

/**
 * A shard loses its majority just after a failover. The former primary has no leader to follow, and goes on
 * calling itself a primary; yet it may have the latest data. So the members of a sync set are one shard.
 * @param primaries by their config epochs
 */
function homeOf(node: ClusterNode, primaries: readonly ClusterNode[]): ClusterNode | undefined {
  const infoOf = ({ table, info }: ClusterNode): Fields => (table && info?.raw) ?? {}
  const named = primaries.find(each => each === node || each.id === node.line.primary)
  const info = infoOf(named ?? node)
  const latest = primaries.findLast(each => each === named || shareSyncSet(info, infoOf(each)))
  return latest === named || latest === undefined ? named : homeOf(latest, primaries)
}

/**
 * A shard's record has the addresses of replication, which need not be those at which we reach the nodes. And
 * all shards have one `deployment-id`, so an address that has passed to another shard must not answer. So
 * nobody is asked at those places: each stands for the node that is known to be there.
 */
function shardFrom(
  primary: ClusterNode,
  replicas: readonly ClusterNode[],
  aliases: readonly Member[],
): Omit<ClusterShard, 'slots'> {
  const servers = [primary, ...replicas]
  const entries = servers.flatMap(({ record }) => record?.members ?? [])
  const followed = servers.filter(({ info }) => info?.link?.isUp).map(primaryOf)
  const at = (nodes: readonly ClusterNode[], placesOf: (node: ClusterNode) => Place[]): ClusterNode[] =>
    nodes.flatMap(node => placesOf(node).map(({ host, port }) => ({ ...node, host, port })))
  const live = servers.filter(answers)
  const asked = [
    ...at(live, node => [...aliases.filter(each => isSameProcess(each, node)), ...placesIn(node.line), node]),
    ...at(live, node => entries.filter(({ id }) => id !== undefined && id === node.memberId)),
    ...at(live, node => (node.info!.role === 'primary' ? followed : [])),
    ...at(servers, node => (answers(node) ? [] : placesIn(node.line))),
  ]
  const unwatched = { name: null, sentinels: [], proxies: [], watch: null }
  return { primary, replicas, servers, asked, ...authorityIn(asked), ...unwatched }
}
