/**
 * Between the bus and the record that a sync set keeps of its shard. A member is elected without the bus, and
 * its view of that may be old. So each leader records its slots, and the next one begins from that record.
 */
import { formatRanges, parseRanges } from '../../slot-ranges.ts'
import { assignSlot, closeOpenSlots, makePrimary, releaseSlots, setShard, slotsOf } from '../members.ts'
import type { ClusterState, GossipNode } from '../state.ts'
import { lead } from './leaders.ts'
import type { ShardRecord, SlotsByNode } from './shard-schema.ts'
import { recallEntries } from './slot-commit.ts'
import { greatest } from './slots.ts'

export function recordOf(state: ClusterState): ShardRecord {
  const { myself, topology } = state
  return {
    id: myself.shardId,
    node: myself.id,
    configEpoch: String(myself.configEpoch),
    slots: formatRanges(slotsOf(state, myself)),
    migrating: byNode([...topology.migrating]),
    importing: byNode([...topology.importing]),
    imported: [],
    entries: state.usesRegisters ? state.register.text : undefined,
  }
}

/** What moves between other shards needs no new record. */
export function isSameRecord(a: ShardRecord, b: ShardRecord | undefined): boolean {
  const textOf = (record: ShardRecord): string =>
    JSON.stringify({ ...record, entries: record.entries !== undefined })
  return b !== undefined && textOf(a) === textOf(b)
}

function byNode(slots: [number, GossipNode][]): SlotsByNode {
  const groups = Map.groupBy(
    slots.sort(([a], [b]) => a - b),
    ([, node]) => node.id,
  )
  return [...groups].map(([node, group]) => ({ node, slots: formatRanges(group.map(([slot]) => slot)) }))
}

function bySlot({ members }: ClusterState, groups: SlotsByNode): [number, GossipNode][] {
  return groups.flatMap(({ node, slots }) => {
    const member = members.get(node)
    return member === undefined
      ? []
      : (parseRanges(slots) ?? []).map((slot): [number, GossipNode] => [slot, member])
  })
}

/** By Redis's rule: the slots of the record, but those with a newer claim of another shard. */
export function keptSlots(state: ClusterState, record: ShardRecord): number[] {
  const epoch = BigInt(record.configEpoch)
  return (parseRanges(record.slots) ?? []).filter(slot => {
    const owner = state.topology.owner(slot)
    if (owner === null || owner === state.myself || state.unclaimed.has(slot)) return true
    return owner.configEpoch <= epoch || owner.shardId === record.id
  })
}

/** The first record of a new leader. Its epoch is saved with it, so that no later leader takes the same. */
export function succeed(state: ClusterState, last: ShardRecord): ShardRecord {
  const epoch = greatest(state.currentEpoch, BigInt(last.configEpoch)) + 1n
  return {
    ...last,
    node: state.myself.id,
    configEpoch: String(epoch),
    slots: formatRanges(keptSlots(state, last)),
  }
}

/** Makes us the primary that the record describes. */
export function adopt(state: ClusterState, record: ShardRecord): void {
  const { myself, topology } = state
  const importing = bySlot(state, record.importing)
  const slots = keptSlots(state, record)
  // The last leader has announced the end of these imports, and has not lived to record it.
  for (const [slot] of importing) if (topology.owner(slot)?.shardId === record.id) slots.push(slot)
  makePrimary(state, myself)
  closeOpenSlots(state)
  releaseSlots(state, myself)
  setShard(state, myself, record.id)
  recallEntries(state, record.entries ?? '')
  myself.configEpoch = greatest(myself.configEpoch, BigInt(record.configEpoch))
  state.currentEpoch = greatest(state.currentEpoch, myself.configEpoch)
  const isOutbid = (owner: GossipNode | null): boolean =>
    owner !== myself && (owner?.configEpoch ?? -1n) >= myself.configEpoch
  if (slots.some(slot => isOutbid(topology.owner(slot)))) myself.configEpoch = ++state.currentEpoch
  for (const slot of slots) assignSlot(state, slot, myself)
  lead(state)
  const isOurs = (slot: number): boolean => topology.owner(slot) === myself
  for (const [slot, target] of bySlot(state, record.migrating))
    if (isOurs(slot)) topology.setMigrating(slot, target)
  for (const [slot, source] of importing) if (!isOurs(slot)) topology.setImporting(slot, source)
  const lost = (parseRanges(record.slots) ?? []).filter(slot => !isOurs(slot))
  state.actions.push({ kind: 'drop', slots: lost })
  state.startingAt = null
}
