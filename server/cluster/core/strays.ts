/**
 * An accepted loss can undo a migration in the data, while the slot stays with its new owner. The keys are
 * then *strays* at the source, until `holdfast cluster fix` has moved the slot there. Their holders tell all
 * nodes, so that the owner does not answer that such a key is missing.
 *
 * The owner's shard may accept its loss first. So members without a leader tell their strays too, as
 * tentative ones, which count only in a shard that has accepted a loss, and has not heard their leader since.
 *
 * The loss can also undo that the source has opened a slot. So a target names the slots of which it has got
 * keys, and an owner that accepts a loss takes those that it has heard of for open.
 */
import { type Extensions, HoldfastFlag } from '../bus/packet.ts'
import { formatRanges, parseRanges } from '../slot-ranges.ts'
import { primaryOfShard } from './ownership/registers.ts'
import type { ClusterState, GossipNode } from './state.ts'

/** Stands before the ranges. */
const TENTATIVE = '?'

/** At each tick. */
export function findStrays(state: ClusterState): void {
  const { facts, myself, strays, topology } = state
  const { isLeaderless, generation } = facts.syncSet
  const slots: number[] = []
  const imports = generation > 1 && myself.isPrimary && topology.importing.size > 0
  for (const { owner, first, last } of isLeaderless || imports ? topology.ranges() : []) {
    if (owner.shardId === myself.shardId) continue
    for (let slot = first; slot <= last; slot++)
      if (facts.keysInSlot(slot) > 0 && (isLeaderless || topology.importing.has(slot))) slots.push(slot)
  }
  const text = (isLeaderless && slots.length > 0 ? TENTATIVE : '') + formatRanges(slots)
  state.hasNews ||= text !== strays.own
  strays.own = text
  state.arriving.own = formatRanges(myself.isPrimary ? facts.arrivingSlots() : [])
}

export function hearStrays(state: ClusterState, sender: GossipNode, extensions: Extensions): void {
  const { arriving, facts, strayFreeIn, strays } = state
  const { strays: text } = extensions
  if (extensions.arriving === undefined) arriving.told.delete(sender.id)
  else arriving.told.set(sender.id, extensions.arriving)
  if (text === undefined && isInCharge(sender)) strayFreeIn.set(sender.shardId, facts.syncSet.generation)
  if (text === undefined) strays.told.delete(sender.id)
  else strays.told.set(sender.id, text)
}

/** After each event: tells the router what counts of that. */
export function applyStrays(state: ClusterState): void {
  const { members, strays, topology } = state
  applyArriving(state)
  if (strays.told.size === 0 && strays.applied === '') return
  for (const id of strays.told.keys()) if (!members.has(id)) strays.told.delete(id)
  const counting = [...strays.told].filter(([id, text]) => counts(state, members.get(id)!, text))
  if (String(counting) === strays.applied) return
  strays.applied = String(counting)
  const holders = new Map<number, GossipNode[]>()
  for (const [id, text] of counting)
    for (const slot of parseRanges(text.replace(TENTATIVE, '')) ?? [])
      holders.set(slot, [...(holders.get(slot) ?? []), members.get(id)!])
  topology.setStrayHolders(holders)
}

function applyArriving(state: ClusterState): void {
  const { arriving, facts, members, myself, topology } = state
  if (arriving.told.size + topology.arrivingElsewhere.size === 0) return
  const slots: number[] = []
  for (const [id, text] of arriving.told) {
    const target = members.get(id)
    if (target === undefined) arriving.told.delete(id)
    else if (facts.syncSet.generation > 1 && target.shardId !== myself.shardId)
      if (primaryOfShard(state, target.shardId) === target) slots.push(...(parseRanges(text) ?? []))
  }
  topology.setArrivingElsewhere(new Set(slots))
}

function counts(state: ClusterState, holder: GossipNode, text: string): boolean {
  if (holder.isFailing || holder.shardId === state.myself.shardId) return false
  if (!text.startsWith(TENTATIVE)) return true
  const { generation } = state.facts.syncSet
  if (generation <= 1 || state.strayFreeIn.get(holder.shardId) === generation) return false
  // A member that only lags behind its leader will delete them.
  const primary = primaryOfShard(state, holder.shardId) ?? holder
  return primary === holder || primary.isFailing || !isInCharge(primary)
}

function isInCharge({ claim, hasSyncSet, isPrimary }: GossipNode): boolean {
  return isPrimary && hasSyncSet && (claim!.holdfastFlags! & HoldfastFlag.unrecorded) === 0
}
