/**
 * Redis's rule, for clusters with nodes that lack the registers: of two claims on a slot, that with the
 * higher config epoch wins. A shard that loses its last slot follows the winner, which is how its nodes learn
 * of a failover.
 */
import { type Header, hasSlot, slotsIn } from '../../bus/packet.ts'
import { makePrimary, moveSlot, setEpoch } from '../members.ts'
import { bitmapOf, sendUpdate } from '../packets.ts'
import { changed } from '../saving.ts'
import type { ClusterState, GossipNode, Link } from '../state.ts'
import { takeEpoch } from './epochs.ts'
import { replacePrimary } from './leaders.ts'
import { giveUp } from './slots.ts'

type Claim = Pick<Header, 'configEpoch' | 'slots'>

export function applyClaim(state: ClusterState, claimant: GossipNode, { configEpoch, slots }: Claim): void {
  const { myself, topology, unclaimed } = state
  const shard = myself.primary ?? myself
  const { version } = topology
  const lost: number[] = []
  makePrimary(state, claimant)
  if (configEpoch > claimant.configEpoch) setEpoch(state, claimant, configEpoch)
  const known = bitmapOf(state, claimant)
  for (const slot of slotsIn(slots, known)) {
    const owner = topology.owner(slot)
    if (owner !== null && owner !== claimant && owner.configEpoch >= configEpoch && !unclaimed.has(slot))
      continue
    moveSlot(state, slot, claimant)
    if (owner === shard && owner !== claimant) lost.push(slot)
  }
  // The claimant may have given these to a node that we have not heard yet. They stay with it until then, but
  // its next epoch must not take them back: any claim wins them.
  for (const slot of slotsIn(known, slots)) {
    unclaimed.add(slot)
    state.bitmap = null
    changed(state)
  }
  if (topology.version !== version) changed(state)
  if (lost.length === 0) return
  const isFailover = claimant.shardId === shard.shardId || lost.length === slotsIn(slots).length
  giveUp(state, lost, isFailover || state.options.allowsReplicaMigration ? claimant : null)
}

/**
 * A claim at second hand. If it is ours, we announced that epoch while our disk failed, and have restarted
 * without it. We take it again after the others have corrected our slots, which may be older too.
 */
export function hearUpdate(state: ClusterState, node: GossipNode, claim: Claim): void {
  if (claim.configEpoch <= node.configEpoch) return
  if (node !== state.myself) return applyClaim(state, node, claim)
  if (!node.isPrimary || state.startingAt !== null || !state.facts.syncSet.mayTakeEpoch()) return
  takeEpoch(state, claim.configEpoch)
  state.log.warning(
    `The cluster knows this node with configEpoch ${node.configEpoch}, which was not saved. Taking it again.`,
  )
}

/**
 * The same for an election that we have won: our former primary follows us in that epoch, and we follow it
 * again. Nobody else would end that circle.
 */
export function recallPromotion(state: ClusterState, former: GossipNode, epoch: bigint): void {
  if (former.slotCount === 0 || epoch <= former.configEpoch || state.facts.syncSet.governs) return
  takeEpoch(state, epoch)
  replacePrimary(state)
  state.startingAt = state.now
  state.log.warning(`This node was elected in epoch ${epoch}, which was not saved. It is the primary again.`)
}

/**
 * Sends an UPDATE for each node that has a newer claim on slots of this header. Returns whether there is any.
 */
export function correct(state: ClusterState, link: Link, { slots, configEpoch }: Header): boolean {
  const owners = new Set<GossipNode>()
  const { node } = link
  // A leader of a sync set takes its epoch without a vote, and its dead predecessor may have the same.
  const hearsOfTie = node?.isPrimary === true && node.hasSyncSet
  for (const { owner, first, last } of state.topology.ranges()) {
    if (owner.configEpoch < configEpoch) continue
    if (owner.configEpoch === configEpoch && (owner === node || !hearsOfTie)) continue
    for (let slot = first; slot <= last; slot++) {
      if (slots[slot >> 3] === 0) slot |= 7
      else if (hasSlot(slots, slot) && !state.unclaimed.has(slot)) {
        owners.add(owner)
        break
      }
    }
  }
  for (const owner of owners)
    if (owner !== node || owner.claim?.holdfastFlags != null) sendUpdate(state, link, owner)
  return owners.size > 0
}
