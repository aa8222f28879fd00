/**
 * The slots that SETSLOT has opened belong to the shard: a primary tells them to its replicas, so that its
 * successor still sends clients after the keys that have moved.
 *
 * Departs from Valkey, which puts SETSLOT into the replication stream, where replicas of Redis would refuse
 * it.
 */
import type { OpenSlot } from '../bus/packet.ts'
import { changed } from './saving.ts'
import type { ClusterState, Member } from './state.ts'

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
      const named = members.get(wanted.get(slot) ?? '') ?? null
      // We may have heard of a failover at the target before our primary.
      const node = isImporting ? named : (named?.primary ?? named)
      if (node === (known.get(slot) ?? null)) continue
      if (isImporting) topology.setImporting(slot, node)
      else topology.setMigrating(slot, node)
      changed(state)
    }
  }
}

/** The target of our migrating slots has been replaced. */
export function retarget({ topology }: ClusterState, former: Member, successor: Member): void {
  for (const [slot, target] of topology.migrating)
    if (target === former) topology.setMigrating(slot, successor)
}
