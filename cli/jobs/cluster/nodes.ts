/** What the tables of a cluster's nodes say about each other, and about the slots. */

import type { NodeLine } from '../../../server/cluster/nodes-file.ts'
import { type Info, readInfo } from '../../core/connect/info.ts'
import type { Cluster, ClusterNode, ClusterShard, Place, Server } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText } from '../../core/io/address.ts'

/** The shortest beginning of an ID that names a node. */
const ID_PREFIX_MIN = 6
const NOTHING_TOLD = readInfo('')

export function slotsOf({ slots }: NodeLine): number[] {
  return slots.flatMap(([first, last]) => Array.from({ length: last - first + 1 }, (_, at) => first + at))
}

/** Whether it has told its table, which it does not while it loads its data. */
export function isHeard({ table }: Server): boolean {
  return table !== undefined
}

/** It tells nothing unless the node is heard. */
export function infoOf({ table, info }: Server): Info {
  return (table && info) ?? NOTHING_TOLD
}

export function knows({ table }: Server, id: string): boolean {
  return table?.lines.some(line => line.id === id) ?? false
}

export function isBlank({ table, line }: ClusterNode): boolean {
  return table?.lines.length === 1 && line.slots.length === 0
}

export function isLinked(node: Server): boolean {
  return infoOf(node).link?.isUp === true
}

export function hasSlots({ slots }: ClusterShard): boolean {
  return slots.length > 0
}

export function idsOf(nodes: readonly { readonly id: string }[]): string[] {
  return nodes.map(({ id }) => id)
}

export function nodesText(nodes: readonly Server[]): string {
  return nodes.map(({ where }) => where).join(', ')
}

/** Where the cluster has it, and where we have reached it. */
export function placesOf(node: ClusterNode): Place[] {
  const { ip, hostname, tcpPort, tlsPort } = node.line
  return [...[ip, hostname].filter(Boolean).map(host => ({ host, port: tcpPort || tlsPort })), node]
}

export function shardOf({ shards }: Cluster, id: string): ClusterShard | undefined {
  return shards.find(shard => shard.servers.some(node => node.id === id))
}

export function shardWith(cluster: Cluster, id: string): ClusterShard {
  const shard = shardOf(cluster, id)
  if (shard === undefined) throw new Mistake(`No shard of the cluster has the node ${id}.`)
  return shard
}

/**
 * @param name `host:port` with its IP address or its announced name, its ID, or the beginning of that
 * @throws Mistake if several IDs begin like that
 */
export function findNode({ nodes }: Cluster, name: string): ClusterNode | undefined {
  const isMeant = (node: ClusterNode): boolean =>
    [node.where, ...placesOf(node).map(addressText)].includes(name) ||
    (name.length >= ID_PREFIX_MIN && node.id.startsWith(name))
  const found = nodes.filter(isMeant)
  if (found.length <= 1) return found[0]
  throw new Mistake(`${name} means several nodes; give one of the IDs ${idsOf(found).join(', ')}.`)
}

/** The nodes whose idea of the slots' owners is not the survey's. */
export function dissentersOnSlots({ nodes, shards }: Cluster): ClusterNode[] {
  const owned = shards.filter(hasSlots)
  const agreed = owned.map(({ primary, slots }) => `${primary.id} ${rangesOf(slots)}`).sort()
  return nodes.filter(node => {
    const lines = node.table?.lines.filter(({ slots }) => slots.length > 0)
    return (
      lines !== undefined && String(lines.map(({ id, slots }) => `${id} ${slots}`).sort()) !== String(agreed)
    )
  })
}

/** The nodes that lack a node that answers, or have it in another role. A dead one may stay unknown. */
export function dissentersOnMembers({ nodes }: Cluster): ClusterNode[] {
  const heard = nodes.filter(isHeard)
  return heard.filter(node => {
    const primaries = new Map(node.table!.lines.map(({ id, primary }) => [id, primary]))
    return heard.some(({ id, line }) => primaries.get(id) !== line.primary)
  })
}

/** Null if all that answer agree on the nodes, their roles and their slots. */
export function lackOfAgreement(cluster: Cluster): string | null {
  const [dissenter] = [...dissentersOnMembers(cluster), ...dissentersOnSlots(cluster)]
  return dissenter === undefined ? null : `${dissenter.where} does not see all nodes as they are`
}

/** Null unless one of these refuses requests for the state of the cluster. */
export function lackOfService(nodes: readonly ClusterNode[]): string | null {
  const down = nodes.find(({ table }) => table?.clusterInfo.isDown)
  return down === undefined ? null : `${down.where} says that the cluster is down`
}

/** `slots` must be in ascending order. */
export function rangesOf(slots: readonly number[]): [first: number, last: number][] {
  const ranges: [number, number][] = []
  for (const slot of slots) {
    const last = ranges.at(-1)
    if (last?.[1] === slot - 1) last[1] = slot
    else ranges.push([slot, slot])
  }
  return ranges
}

/** `0-99, 200`; only some ranges of many. */
export function rangesText(ranges: readonly (readonly [number, number])[]): string {
  const words = ranges.map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`))
  return words.length > 6 ? `${words.slice(0, 5).join(', ')}, ... ${words.at(-1)}` : words.join(', ')
}

export function slotsText(slots: readonly number[]): string {
  return rangesText(rangesOf(slots))
}
