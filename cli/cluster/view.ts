/** What the nodes of a cluster have said, put together without judging it. */

import { NodeFlag } from '../../server/cluster/cluster-node.ts'
import type { NodeLine } from '../../server/cluster/nodes-file.ts'
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { shareSyncSet } from '../../shared/replication/sync-set-summary.ts'
import { Mistake } from '../mistake.ts'
import { type Address, addressText } from '../tools/connect/address.ts'
import type { Fields } from '../tools/connect/fields.ts'

/** What one node says. While it loads its data it answers only INFO, and has no lines. */
export interface Answer {
  readonly info: Fields
  readonly clusterInfo: Fields
  /** CLUSTER NODES, without nodes in a handshake. */
  readonly lines: readonly NodeLine[]
}

export interface NodeView {
  readonly id: string
  readonly address: Address
  readonly where: string
  /** Its own line if it has answered, else that of another node. */
  readonly line: NodeLine
  readonly answer: Answer | Mistake
}

export interface Shard {
  readonly primary: NodeView
  readonly replicas: readonly NodeView[]
  /** In ascending order. */
  readonly slots: readonly number[]
}

export interface ClusterView {
  readonly nodes: readonly NodeView[]
  /** By their first slots; those without slots come last. */
  readonly shards: readonly Shard[]
  readonly unassigned: readonly number[]
}

/** The shortest beginning of an ID that names a node. */
const ID_PREFIX_MIN = 6

export function has({ flags }: NodeLine, wanted: number): boolean {
  return (flags & wanted) !== 0
}

export function ownLine({ lines }: Answer): NodeLine | undefined {
  return lines.find(line => has(line, NodeFlag.myself))
}

export function slotsOf({ slots }: NodeLine): number[] {
  return slots.flatMap(([first, last]) => Array.from({ length: last - first + 1 }, (_, at) => first + at))
}

/** Null unless the node has told its view of the cluster. */
export function heardFrom({ answer }: NodeView): Answer | null {
  return answer instanceof Mistake || answer.lines.length === 0 ? null : answer
}

export function membersOf({ primary, replicas }: Shard): NodeView[] {
  return [primary, ...replicas]
}

/** Of two claims on a slot, that with the higher epoch counts. */
export function viewOf(found: readonly NodeView[]): ClusterView {
  const nodes = found.toSorted((a, b) => (a.where < b.where ? -1 : 1))
  const primaries = nodes.filter(({ line }) => has(line, NodeFlag.primary))
  const byEpoch = primaries.toSorted((a, b) => Number(a.line.configEpoch - b.line.configEpoch))
  const homes = new Map(nodes.map(node => [node, primaryOf(node, byEpoch)]))
  const owners: (NodeView | undefined)[] = new Array(SLOT_COUNT).fill(undefined)
  for (const node of byEpoch) {
    for (const [first, last] of node.line.slots) owners.fill(homes.get(node), first, last + 1)
  }
  const slots = new Map<NodeView | undefined, number[]>()
  for (let slot = 0; slot < SLOT_COUNT; ) {
    const owner = owners[slot]
    const own = slots.get(owner) ?? []
    slots.set(owner, own)
    while (slot < SLOT_COUNT && owners[slot] === owner) own.push(slot++)
  }
  const shards = primaries
    .filter(node => homes.get(node) === node)
    .map(primary => ({
      primary,
      replicas: nodes.filter(node => node !== primary && homes.get(node) === primary),
      slots: slots.get(primary) ?? [],
    }))
  shards.sort((a, b) => (a.slots[0] ?? SLOT_COUNT) - (b.slots[0] ?? SLOT_COUNT))
  return { nodes, shards, unassigned: slots.get(undefined) ?? [] }
}

/**
 * A shard loses its majority just after a failover. The former primary has no leader to follow, and goes on
 * calling itself a primary; yet it may have the latest data. So the members of a sync set are one shard.
 * @param primaries by their config epochs
 */
function primaryOf(node: NodeView, primaries: readonly NodeView[]): NodeView | undefined {
  const named = primaries.find(each => each === node || each.id === node.line.primary)
  const info = heardFrom(named ?? node)?.info ?? {}
  const latest = primaries.findLast(each => each === named || shareSyncSet(info, heardFrom(each)?.info ?? {}))
  return latest === named || latest === undefined ? named : primaryOf(latest, primaries)
}

export function shardOf({ shards }: ClusterView, id: string): Shard | undefined {
  return shards.find(shard => membersOf(shard).some(node => node.id === id))
}

export function shardWith(view: ClusterView, id: string): Shard {
  const shard = shardOf(view, id)
  if (shard === undefined) throw new Mistake(`No shard of the cluster has the node ${id}.`)
  return shard
}

/**
 * @param name `host:port` with its IP address or its announced name, its ID, or the beginning of that
 * @throws Mistake if several IDs begin like that
 */
export function findNode({ nodes }: ClusterView, name: string): NodeView | undefined {
  const found = nodes.filter(({ id, where, line }) => {
    const port = line.tcpPort || line.tlsPort
    const addresses = [line.ip, line.hostname].filter(Boolean).map(host => addressText({ host, port }))
    return [where, ...addresses].includes(name) || (name.length >= ID_PREFIX_MIN && id.startsWith(name))
  })
  if (found.length <= 1) return found[0]
  throw new Mistake(
    `${name} means several nodes; give one of the IDs ${found.map(({ id }) => id).join(', ')}.`,
  )
}

/** The nodes whose idea of the slots' owners is not the view's. */
export function dissentersOnSlots({ nodes, shards }: ClusterView): NodeView[] {
  const owned = shards.filter(({ slots }) => slots.length > 0)
  const agreed = owned.map(({ primary, slots }) => `${primary.id} ${rangesOf(slots)}`).sort()
  return nodes.filter(node => {
    const lines = heardFrom(node)?.lines.filter(({ slots }) => slots.length > 0)
    return (
      lines !== undefined && String(lines.map(({ id, slots }) => `${id} ${slots}`).sort()) !== String(agreed)
    )
  })
}

/** The nodes that lack a node that answers, or have it in another role. A dead one may stay unknown. */
export function dissentersOnMembers({ nodes }: ClusterView): NodeView[] {
  const heard = nodes.filter(heardFrom)
  return heard.filter(node => {
    const primaries = new Map(heardFrom(node)!.lines.map(({ id, primary }) => [id, primary]))
    return heard.some(({ id, line }) => primaries.get(id) !== line.primary)
  })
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
