/**
 * The slots of a shard, as an entry of its metadata. A restore must know which slots the shard owned at a
 * mark, and the messages of the cluster bus have no place in the log. So the primary updates this entry
 * before each mark.
 */
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { formatRanges, parseRanges } from '../cluster/slot-ranges.ts'
import type { Topology } from '../cluster/topology.ts'
import type { Metadata } from '../engine/metadata/metadata.ts'

/** The entry lists the slot ranges of these states, separated by semicolons. Any other slot is `foreign`. */
const STATED = ['owned', 'migrating', 'importing', 'unassigned'] as const

export type SlotState = (typeof STATED)[number] | 'foreign'

function stateOf(topology: Topology, slot: number): SlotState {
  const owner = topology.owner(slot)
  if (owner?.shardId === topology.myself.shardId) return topology.migrating.has(slot) ? 'migrating' : 'owned'
  if (topology.importing.has(slot)) return 'importing'
  return owner === null ? 'unassigned' : 'foreign'
}

/** Updates the entry. Only a primary calls this. */
export function logClaim(metadata: Metadata, topology: Topology): void {
  const { shardId } = topology.myself
  const slots = Map.groupBy(new Uint8Array(SLOT_COUNT).keys(), slot => stateOf(topology, slot))
  const text = STATED.map(state => formatRanges(slots.get(state) ?? [])).join(';')
  for (const [name] of metadata.entries('backup-slots'))
    if (name !== shardId) metadata.delete('backup-slots', name)
  if (metadata.get('backup-slots', shardId) !== text) metadata.set('backup-slots', shardId, text)
}

/** The ID of the shard that has logged the entry, and so the one whose data this server has. */
export function claimant(metadata: Metadata): string | undefined {
  return metadata.entries('backup-slots')[0]?.[0]
}

/** The state of each slot, indexed by its number. */
export function readClaim(metadata: Metadata): SlotState[] {
  return parseClaim(metadata.entries('backup-slots')[0]?.[1] ?? '')
}

/** The same for the value of the entry. */
export function parseClaim(value: string): SlotState[] {
  const states = new Array<SlotState>(SLOT_COUNT).fill('foreign')
  const texts = value.split(';')
  for (const [i, state] of STATED.entries())
    for (const slot of parseRanges(texts[i] ?? '') ?? []) states[slot] = state
  return states
}
