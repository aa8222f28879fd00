/** What the two ends of an atomic slot migration publish, and what they learn from the bus. */
import { HoldfastFlag, hasSlot } from '../../bus/packet.ts'
import { NodeFlag } from '../../cluster-node.ts'
import { sendHeartbeat } from '../packets.ts'
import { changed } from '../saving.ts'
import type { ClusterState, GossipNode } from '../state.ts'
import { bumpEpoch, takeEpoch } from './epochs.ts'
import { primaryOfShard } from './registers.ts'
import { isLater, parseEntries, type SlotEntry, type Stage, slotsOfRange } from './slot-register.ts'
import { FIRST_MOVE, greatest, issue, mergeEntries, takeSlots } from './slots.ts'

/** An offer of slots by one shard to another. */
export interface Move {
  readonly slots: readonly number[]
  readonly source: string
  readonly target: string
  /** Null if it was made under Redis's rule. */
  readonly version: bigint | null
}

export function isVersioned({ usesRegisters }: ClusterState, move: Move): boolean {
  return usesRegisters && move.version !== null
}

function entryOf({ source, target, version }: Move, stage: Stage): SlotEntry {
  const [shard, from] = stage === 'refused' ? [source, target] : [target, source]
  return { version: version!, stage, shard, source: from }
}

/**
 * Makes the current epoch the version of an offer. A source that has lost the end of its log may offer a slot
 * a second time; its nodes.conf and its replicas still have the epoch, so the second offer is the later one.
 */
export function drawVersion(state: ClusterState, slots: readonly number[]): void {
  let latest = greatest(state.currentEpoch, FIRST_MOVE - 1n)
  for (const slot of slots) latest = greatest(latest, state.register.get(slot)?.version ?? 0n)
  state.currentEpoch = latest + 1n
  changed(state)
}

/** Only if `isVersioned`. */
export function publishMove(state: ClusterState, move: Move, stage: Stage): void {
  const { myself } = state
  const had = myself.slotCount
  issue(state, move.slots, () => entryOf(move, stage))
  state.currentEpoch = greatest(state.currentEpoch, move.version!)
  if (myself.slotCount > had) bumpEpoch(state)
}

/** Whether the register has its outcome, or something later. Only if `isVersioned`. */
export function isDecided(state: ClusterState, move: Move): boolean {
  const final = entryOf(move, 'final')
  return state.register.runsOf(move.slots).every(({ entry }) => !isLater(final, entry))
}

/** The offers that a primary of our shard has accepted, and whose outcome is open. */
export function openAcceptances({ register, myself }: ClusterState): Move[] {
  const open = register.ranges.filter(
    ({ entry }) => entry.stage === 'accepted' && entry.shard === myself.shardId,
  )
  return [...Map.groupBy(open, ({ entry }) => `${entry.version} ${entry.source}`).values()].map(ranges => ({
    slots: ranges.flatMap(slotsOfRange),
    source: ranges[0]!.entry.source,
    target: myself.shardId,
    version: ranges[0]!.entry.version,
  }))
}

/** The slot register as our shard's log has it, which may be later than what we have heard. */
export function recallEntries(state: ClusterState, text: string): void {
  if (state.usesRegisters) mergeEntries(state, parseEntries(text) ?? [])
}

/**
 * Whether each of our replicas has failed, or has answered a PING since then as our replica. So none had
 * replaced us by then, and each has our registers of that time.
 */
export function hasHeardReplicas(state: ClusterState, since: number): boolean {
  return !state.isChallenged() && unheardReplicas(state, since).length === 0
}

export function unaskedReplicas(state: ClusterState, since: number): GossipNode[] {
  return unheardReplicas(state, since).filter(node => node.pingSent === null && node.outbound?.isOpen)
}

export function askReplicas(state: ClusterState, since: number): void {
  for (const node of unaskedReplicas(state, since)) sendHeartbeat(state, node.outbound, 'ping')
}

function unheardReplicas({ myself }: ClusterState, since: number): GossipNode[] {
  return myself.replicas.filter(node => !node.has(NodeFlag.fail) && node.leasedAt < since)
}

/**
 * Whether no node belongs to the shard any more. A new leader may not have heard of that shard yet, so it
 * first hears a majority, and every node that works.
 */
export function isShardGone(state: ClusterState, shardId: string): boolean {
  const mayBelong = (node: GossipNode): boolean =>
    node.shardId === shardId || (!node.hasToldShard && !node.isFailing && node.claim?.holdfastFlags !== null)
  const working = state.voters().filter(node => !node.isFailing)
  return state.startingAt === null && working.length >= state.quorum() && !state.peers().some(mayBelong)
}

// Under Redis's rule
// -----------------------------------------------------------------------------------------------------------

/** The owner of a slot, unless it has stopped claiming it. */
export function claimantOf({ topology, unclaimed }: ClusterState, slot: number): GossipNode | null {
  return unclaimed.has(slot) ? null : topology.owner(slot)
}

/** Always under a new epoch, so that whoever has not heard of the claim can be told so. */
export function claimSlots(state: ClusterState, slots: readonly number[]): void {
  takeEpoch(state)
  takeSlots(state, slots)
  state.log.notice(`Claiming ${slots.length} slots with configEpoch ${state.myself.configEpoch}`)
}

/** Whether the source's shard may still offer the slots, or its next epoch take them back. */
export function isContested(state: ClusterState, { slots, source }: Move): boolean {
  if (isShardGone(state, source)) return false
  const claim = primaryOfShard(state, source)?.claim
  if (claim == null) return true
  const says = (flag: number): boolean => ((claim.holdfastFlags ?? 0) & flag) !== 0
  const isOffering = says(HoldfastFlag.offering)
  const isAtStake = (slot: number): boolean => isOffering || state.topology.owner(slot) === state.myself
  if (isOffering && says(HoldfastFlag.unrecorded)) return true
  // A replica that is being elected would claim what its header has.
  const replicas = state.peers().filter(node => node.isReplica && node.shardId === source && !node.isFailing)
  const claims = [claim, ...replicas.flatMap(node => node.claim ?? [])]
  return claims.some(each => slots.some(slot => hasSlot(each.slots, slot) && isAtStake(slot)))
}
