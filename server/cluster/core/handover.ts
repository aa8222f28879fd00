/** What the two ends of an atomic slot migration learn from the bus, and tell it. */
import { type Header, HoldfastFlag, hasSlot } from '../bus/packet.ts'
import { ID_LENGTH } from '../names.ts'
import type { Canvass } from './canvass.ts'
import { assignSlot } from './members.ts'
import { sendHeartbeat } from './packets.ts'
import { changed, claimed } from './saving.ts'
import type { ClusterState, Member } from './state.ts'

export interface Move {
  readonly slots: readonly number[]
  readonly sourceId: string
}

/** The owner of a slot, unless it has stopped claiming it. */
export function claimantOf({ topology, unclaimed }: ClusterState, slot: number): Member | null {
  return unclaimed.has(slot) ? null : topology.owner(slot)
}

/** Whether a primary may have offered slots that it still claims. */
export function mayBeOffering({ claim }: Member): boolean {
  return ((claim?.holdfastFlags ?? 0) & HoldfastFlag.offering) !== 0
}

/**
 * False only if every working node of ours has said that it belongs to another, or is a primary without slots
 * that was replaced before that epoch.
 */
export function knowsShard(state: ClusterState, shardId: string, epoch: bigint): boolean {
  const isBygone = (node: Member): boolean =>
    node.claim?.primary === null &&
    !node.isVoter &&
    !node.isFailing &&
    !node.hasSyncSet &&
    node.configEpoch < epoch
  const isUnsure = (node: Member): boolean =>
    (!node.hasToldShard && !node.isFailing && node.claim?.holdfastFlags !== null) ||
    // A leader is elected without the bus, and may not have heard every node say which is its shard.
    (state.facts.syncSet.governs && node.claim === null)
  return state.peers().some(node => (node.shardId === shardId && !isBygone(node)) || isUnsure(node))
}

/** The latest primary of a shard, if it has had at least that epoch. */
export function primaryOfShard(state: ClusterState, shardId: string, epoch: bigint): Member | null {
  let latest: Member | null = null
  for (const node of state.peers()) {
    if (node.isPrimary && node.shardId === shardId && node.configEpoch >= (latest?.configEpoch ?? epoch))
      latest = node
  }
  return latest
}

/**
 * The primary that has replaced this one, if that has stayed a primary without slots. Their epochs do not
 * tell: each resolves its collisions.
 */
export function successorOf(state: ClusterState, node: Member): Member | null {
  if (node.isVoter || node.hasSyncSet || state.facts.syncSet.governs) return null
  return state.voters().find(each => each.shardId === node.shardId) ?? null
}

/**
 * Whether the slots have working owners, and no node that could claim them thinks otherwise. A failing
 * replica cannot: the voters would correct it. What a node has said counts only if it has answered `poll`,
 * which is newer than the owners' claims: it may have heard a rival's claim in between. With `asks`, the
 * others get a PING.
 */
export function isAgreed(
  state: ClusterState,
  { slots, sourceId }: Move,
  poll: Canvass,
  asks: boolean,
): boolean {
  if (slots.some(slot => claimantOf(state, slot)?.isFailing !== false)) return false
  if (!state.facts.syncSet.isInCharge || state.saving.retryAt !== null) return false
  const differs = (header: Header): boolean => {
    const shard = header.primary ?? header.sender
    return slots.some(slot => hasSlot(header.slots, slot) !== (state.topology.owner(slot)!.id === shard))
  }
  const dissenters = state.peers().filter(node => {
    const { claim, isFailing, isVoter } = node
    if (claim === null) return !isFailing
    if (!isFailing && !poll.hasAnswered(node)) return true
    // The successor of a leader takes the slots of their sync set's record, and asks no voter.
    if (leadsOtherShard(state, node)) return differs(claim) || (mayBeOffering(node) && isUnrecorded(claim))
    // A source that has no slots left may have imported others, under an epoch that we have not heard.
    const isSource =
      node.id === sourceId && node.isPrimary && !node.hasSyncSet && successorOf(state, node) === null
    return (isVoter || isSource || !isFailing) && differs(claim)
  })
  if (asks)
    for (const node of dissenters) if (node.pingSent === null) sendHeartbeat(state, node.outbound, 'ping')
  return dissenters.length === 0
}

function leadsOtherShard(state: ClusterState, node: Member): boolean {
  if (!node.isPrimary || !node.hasSyncSet || node.shardId === state.myself.shardId) return false
  return primaryOfShard(state, node.shardId, 0n) === node
}

export function isUnrecorded({ holdfastFlags }: Header): boolean {
  return ((holdfastFlags ?? 0) & HoldfastFlag.unrecorded) !== 0
}

/** Always under a new epoch, so that whoever has not heard of the claim can be told so. */
export function claimSlots(state: ClusterState, slots: readonly number[]): void {
  const { myself } = state
  for (const slot of slots) {
    state.topology.setImporting(slot, null)
    assignSlot(state, slot, myself)
  }
  myself.configEpoch = ++state.currentEpoch
  claimed(state)
  state.log.notice(`Claiming ${slots.length || 'its'} slots with configEpoch ${myself.configEpoch}`)
}

/**
 * A failover may leave the former primary with slots that its successor had not heard of. Both then have one
 * shard ID, and a source could not tell which of them has its slots.
 */
export function ensureOwnShardId(state: ClusterState): void {
  const { myself } = state
  const isRival = (node: Member): boolean =>
    node.isPrimary &&
    node.shardId === myself.shardId &&
    (node.isVoter || node.configEpoch >= myself.configEpoch)
  if (state.facts.syncSet.governs || !state.peers().some(isRival)) return
  const shardId = state.random.hex(ID_LENGTH)
  for (const node of [myself, ...myself.replicas]) node.shardId = shardId
  changed(state)
  state.hasNews = true
}
