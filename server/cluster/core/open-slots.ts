/**
 * The slots that SETSLOT has opened belong to the shard: a primary tells them to its replicas, so that its
 * successor still sends clients after the keys that have moved.
 *
 * Departs from Valkey, which puts SETSLOT into the replication stream, where replicas of Redis would refuse
 * it.
 */
import type { OpenSlot } from '../bus/packet.ts'
import { primaryOfShard } from './ownership/registers.ts'
import { changed } from './saving.ts'
import type { ClusterState } from './state.ts'

/** They are in every heartbeat. Tools open one at a time. */
const TOLD_MAX = 1024

export function openSlotsOf({ topology }: ClusterState): OpenSlot[] {
  const listed = (way: 'migrating' | 'importing'): OpenSlot[] =>
    [...topology[way]].map(([slot, { id }]) => ({ slot, isImporting: way === 'importing', node: id }))
  return [...listed('migrating'), ...listed('importing')].slice(0, TOLD_MAX)
}

/** From our primary. */
export function hearOpenSlots(state: ClusterState, told: readonly OpenSlot[]): void {
  const { topology, members } = state
  for (const isImporting of [false, true]) {
    const known = isImporting ? topology.importing : topology.migrating
    const wanted = new Map(
      told.filter(each => each.isImporting === isImporting).map(each => [each.slot, each.node]),
    )
    for (const slot of new Set([...known.keys(), ...wanted.keys()])) {
      const node = members.get(wanted.get(slot) ?? '') ?? null
      if (node === (known.get(slot) ?? null)) continue
      if (isImporting) topology.setImporting(slot, node)
      else topology.setMigrating(slot, node)
      changed(state)
    }
  }
}

/** After each event: open slots follow a failover at their other end. */
export function redirectOpenSlots(state: ClusterState): void {
  const { topology } = state
  for (const node of new Set([...topology.migrating.values(), ...topology.importing.values()])) {
    const primary = primaryOfShard(state, node.shardId) ?? node
    if (primary === node || primary.shardId === state.myself.shardId) continue
    for (const [slot, target] of topology.migrating) if (target === node) topology.setMigrating(slot, primary)
    for (const [slot, source] of topology.importing) if (source === node) topology.setImporting(slot, primary)
    changed(state)
  }
}

/** No claim deletes confirmed writes: their slots are opened, so that they can be moved. */
export function openLostSlots(state: ClusterState, slots: readonly number[]): void {
  for (const slot of slots) state.topology.setImporting(slot, state.topology.owner(slot))
  changed(state)
}
