/**
 * Keeps the keys that a migration is moving out of sight where no job does that (docs/internals/slots.md).
 *
 * A replica has no jobs, only their markers, and hides those slots of a marker that its shard does not own.
 * Events follow the markers too, because these are in order with the writes. The bus is not: a replica may
 * hear of a new owner after the first write to the slot, or after the first deletion at the former owner.
 */
import { slotOfKey } from '../../../shared/bytes/key-slot.ts'
import { listMarkers } from '../../cluster/migration/marker.ts'
import type { Topology } from '../../cluster/topology.ts'
import type { Server } from '../../engine/server.ts'
import type { Replication } from '../../replication/replication.ts'

type Stage = 'importing' | 'offered' | 'taken'

/** Must be called after the migrations have been created, which let go of their slots before we hide them. */
export function hideMovingSlots(server: Server, topology: Topology, replication: Replication): void {
  const { keyspace, metadata } = server
  const { state } = keyspace
  /** The slots of all markers. */
  const stages = new Map<number, Stage>()

  const refresh = (): void => {
    if (!state.isReplica) return
    const table = keyspace.slots
    const isForeign = (slot: number): boolean => !topology.isOfOurShard(slot) && !topology.importing.has(slot)
    for (const slot of [...table.hidden]) if (!stages.has(slot)) table.setHidden(slot, false)
    for (const slot of stages.keys()) table.setHidden(slot, isForeign(slot))
  }

  /** Keys that leave are still invalidated: clients may have cached them here. */
  const conceals = (event: string, db: number, buf: Uint8Array, off: number, len: number): boolean => {
    const slot = slotOfKey(db, buf, off, len)
    const stage = stages.get(slot)
    const isHidden = keyspace.slots.hidden.has(slot)
    if (stage === 'importing') return isHidden
    return event === 'del' && state.isReplica && (isHidden || stage === 'offered')
  }

  metadata.listen('migration', () => {
    stages.clear()
    for (const { slots, commit } of listMarkers(metadata)) {
      for (const slot of slots) stages.set(slot, commit?.state ?? 'importing')
    }
    state.events.conceals = stages.size === 0 ? null : conceals
    refresh()
  })
  topology.onChange.push(refresh)
  // First, because a new primary hides slots by its own rules when it takes on the markers.
  replication.onRole.unshift(() => {
    if (state.isReplica) refresh()
    else for (const slot of [...keyspace.slots.hidden]) keyspace.slots.setHidden(slot, false)
  })
}
