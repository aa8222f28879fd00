/**
 * The slots that SETSLOT has just given us. Their source may take a new epoch, for another import or in a
 * failover, before it hears of that. In Redis its claim then wins, and the imported keys are deleted. We
 * answer it with a higher epoch, until each node of its shard has conceded.
 */
import { type Header, hasSlot } from '../bus/packet.ts'
import { isUnrecorded } from './handover.ts'
import { outbid } from './renewal.ts'
import type { ClusterState, Member } from './state.ts'

/** Two nodes that both defend a slot must not go on for ever. */
const DEFENCES_MAX = 4

export function noteImport(state: ClusterState, slot: number, source: Member): void {
  state.imported.set(slot, { source, conceded: new Set(), defences: 0 })
}

/** After a header of that node itself: what others say of it may lack a claim that they have rejected. */
export function noteConcessions(state: ClusterState, node: Member, header: Header): void {
  if (state.imported.size === 0) return
  // The next leader of a sync set claims what their record has, whatever it has said as a replica.
  if (node.hasSyncSet && (header.primary !== null || isUnrecorded(header))) return
  const shard = state.peers().filter(({ shardId }) => shardId === node.shardId)
  for (const [slot, { source, conceded }] of state.imported) {
    if (source.shardId !== node.shardId || hasSlot(header.slots, slot)) continue
    conceded.add(node)
    if (node.hasSyncSet || shard.every(each => conceded.has(each))) state.imported.delete(slot)
  }
}

/** Returns the slots of this claim that we keep although our epoch may not be the higher one yet. */
export function defendImports(state: ClusterState, claimant: Member, slots: Uint8Array): Set<number> {
  const { myself, imported } = state
  const defended = new Set<number>()
  // A source that has joined our shard has given up. The claimant is then our successor.
  if (claimant.configEpoch < myself.configEpoch || claimant.shardId === myself.shardId) return defended
  for (const [slot, move] of imported) {
    if (move.source.shardId !== claimant.shardId) continue
    if (!hasSlot(slots, slot) || move.conceded.has(claimant)) continue
    // The others may have heard this claim too.
    move.conceded.clear()
    if (state.renewal?.isOutbid || ++move.defences <= DEFENCES_MAX) defended.add(slot)
    else imported.delete(slot)
  }
  if (defended.size > 0) outbid(state)
  return state.renewal?.isOutbid ? defended : new Set()
}
