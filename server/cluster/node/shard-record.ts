/**
 * Between the bus and the record that a sync set keeps of its shard. A replica's view of the bus may be old,
 * so a new leader claims the slots of the record, and no others.
 */

import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import type { ShardRecord, SlotsByNode } from '../../quorum/sync-set.ts'
import { noteImport } from '../core/imports.ts'
import { assignSlot, closeOpenSlots, makePrimary, releaseSlots } from '../core/members.ts'
import { changed, claimed } from '../core/saving.ts'
import type { ClusterState, Member } from '../core/state.ts'
import { formatRanges, parseRanges } from '../migration/slot-ranges.ts'

export function recordOf({ myself, topology, imported }: ClusterState): ShardRecord {
  const slots: number[] = []
  for (let slot = 0; slot < SLOT_COUNT; slot++) if (topology.owner(slot) === myself) slots.push(slot)
  return {
    id: myself.shardId,
    node: myself.id,
    configEpoch: String(myself.configEpoch),
    slots: formatRanges(slots),
    migrating: byNode([...topology.migrating]),
    importing: byNode([...topology.importing]),
    imported: byNode([...imported].map(([slot, { source }]) => [slot, source])),
  }
}

function byNode(slots: [number, Member][]): SlotsByNode {
  const groups = Map.groupBy(
    slots.sort(([a], [b]) => a - b),
    ([, node]) => node.id,
  )
  return [...groups].map(([node, group]) => ({ node, slots: formatRanges(group.map(([slot]) => slot)) }))
}

function slotsOf(ranges: string): number[] {
  return parseRanges(ranges) ?? []
}

/** Each slot with the present primary of its node's shard. */
function bySlot(state: ClusterState, groups: SlotsByNode): Map<number, Member> {
  const found = new Map<number, Member>()
  for (const { node, slots } of groups) {
    const member = state.members.get(node)
    const primary = member && primaryOf(state, member)
    if (primary !== undefined) for (const slot of slotsOf(slots)) found.set(slot, primary)
  }
  return found
}

/** A primary that has been replaced stays one on the bus until it is back. */
function primaryOf(state: ClusterState, node: Member): Member {
  return state
    .peers()
    .filter(peer => peer.isPrimary && peer.shardId === node.shardId)
    .reduce((a, b) => (b.configEpoch > a.configEpoch ? b : a), node.primary ?? node)
}

/**
 * The slots of the record that are still the shard's: it gives one up only for a newer claim of another
 * shard, and not of that from which it has just imported the slot.
 */
export function keptSlots(state: ClusterState, record: ShardRecord): number[] {
  const epoch = BigInt(record.configEpoch)
  const sources = bySlot(state, record.imported)
  return slotsOf(record.slots).filter(slot => {
    const owner = state.topology.owner(slot)
    if (owner === null || owner === state.myself || state.unclaimed.has(slot)) return true
    return owner.configEpoch <= epoch || [record.id, sources.get(slot)?.shardId].includes(owner.shardId)
  })
}

/** The first record of a new leader. Its epoch is saved with it, so that no later leader takes the same. */
export function succeed(state: ClusterState, last: ShardRecord): ShardRecord {
  const epoch = greater(state.currentEpoch, BigInt(last.configEpoch)) + 1n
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
  const slots = keptSlots(state, record)
  const importing = bySlot(state, record.importing)
  // The last leader has announced the end of these imports, and has not lived to record it.
  for (const slot of importing.keys()) if (topology.owner(slot)?.shardId === record.id) slots.push(slot)
  makePrimary(state, myself)
  closeOpenSlots(state)
  releaseSlots(state, myself)
  myself.shardId = record.id
  myself.configEpoch = greater(myself.configEpoch, BigInt(record.configEpoch))
  state.currentEpoch = greater(state.currentEpoch, myself.configEpoch)
  if (slots.some(slot => (topology.owner(slot)?.configEpoch ?? -1n) >= myself.configEpoch))
    myself.configEpoch = ++state.currentEpoch
  for (const slot of slots) assignSlot(state, slot, myself)
  const isOurs = (slot: number): boolean => topology.owner(slot) === myself
  for (const [slot, target] of bySlot(state, record.migrating))
    if (isOurs(slot)) topology.setMigrating(slot, target)
  for (const [slot, source] of importing) if (!isOurs(slot)) topology.setImporting(slot, source)
  for (const [slot, source] of [...bySlot(state, record.imported), ...importing])
    if (isOurs(slot)) noteImport(state, slot, source)
  state.actions.push({ kind: 'drop', slots: slotsOf(record.slots).filter(slot => !isOurs(slot)) })
  state.manual = null
  state.election = null
  state.startingAt = null
  claimed(state)
}

/** Lets open slots follow a failover at their other end. Returns whether any has. */
export function redirectOpenSlots(state: ClusterState): boolean {
  const { topology } = state
  const { version } = topology
  for (const node of new Set([...topology.migrating.values(), ...topology.importing.values()])) {
    const primary = primaryOf(state, node)
    if (primary === node || primary === state.myself) continue
    for (const [slot, target] of topology.migrating) if (target === node) topology.setMigrating(slot, primary)
    for (const [slot, source] of topology.importing) if (source === node) topology.setImporting(slot, primary)
  }
  if (topology.version !== version) changed(state)
  return topology.version !== version
}

function greater(a: bigint, b: bigint): bigint {
  return a > b ? a : b
}
