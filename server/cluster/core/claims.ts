/**
 * Who owns a slot: of two claims, that with the higher config epoch wins. A shard that loses its last slot
 * follows the winner, which is how the nodes of a shard learn of a failover.
 */
import { type Header, hasSlot, slotsIn } from '../bus/packet.ts'
import { defendImports, noteConcessions } from './imports.ts'
import { assignSlot, follow, makePrimary, makeReplica, slotsOf } from './members.ts'
import { retarget } from './open-slots.ts'
import { bitmapOf, sendHeartbeat, sendUpdate } from './packets.ts'
import { isRemnant, resolveCollision } from './renewal.ts'
import { changed, claimed } from './saving.ts'
import { type ClusterState, type Link, type Member, NEVER } from './state.ts'

type Claim = Pick<Header, 'configEpoch' | 'slots'>

/** The role and the slots in the header of a heartbeat. */
export function hearClaim(state: ClusterState, link: Link, sender: Member, header: Header): void {
  if (isOvertaken(state, link, sender, header)) return
  // Most heartbeats repeat the last, and a look at all their slots would be most of the bus's work.
  const isKnown = sender.agreedAt === state.saving.latest && isSame(sender.claim!, header)
  sender.claim = header
  if (!isKnown || sender.hasSyncSet) noteConcessions(state, sender, header)
  if (isKnown) return
  if (header.primary === null) applyClaim(state, sender, header)
  else hearReplica(state, sender, header)
  sender.agreedAt = correct(state, link, header) ? -1 : state.saving.latest
  if (header.primary === null) resolveCollision(state, sender)
}

function isSame(a: Header, b: Header): boolean {
  return a.primary === b.primary && a.configEpoch === b.configEpoch && Buffer.compare(a.slots, b.slots) === 0
}

/**
 * A node's packets arrive on two links, so an old claim may come after a new one. Where that is possible we
 * do not believe it, and ask.
 */
function isOvertaken(state: ClusterState, link: Link, sender: Member, header: Header): boolean {
  const { claim, inbound, outbound } = sender
  const lagged = link.lags
  link.lags = false
  if (claim === null || isSame(claim, header)) return false
  const isNewer = header.primary === null && header.configEpoch > claim.configEpoch
  if (lagged && !isNewer && outbound?.isAnswered) {
    link.lags = link.isInbound
    sendHeartbeat(state, outbound, 'ping')
    return true
  }
  const other = link.isInbound ? outbound : inbound
  // On our own link come only the answers to our PINGs.
  if (other !== null) other.lags = other.isInbound || sender.pingSent !== null
  return false
}

function hearReplica(state: ClusterState, sender: Member, header: Header): void {
  const { myself } = state
  const named = state.members.get(header.primary!) ?? null
  const primary = named === sender ? null : named
  if (primary !== null && primary !== myself && sender.isPrimary) {
    // It has been replaced, and we hear that from it first. Its slots must not be without an owner meanwhile.
    if (sender.slotCount > 0) hearUpdate(state, primary, header)
    retarget(state, sender, primary)
  }
  if (primary === myself && myself.primary === sender) recallPromotion(state, sender, header.configEpoch)
  const isNewReplica = primary === myself && sender.primary !== myself
  makeReplica(state, sender, primary)
  if (isNewReplica) sendHeartbeat(state, sender.outbound, 'pong')
  if (myself.primary !== sender || primary === null || !primary.isPrimary || primary === myself) return
  if (state.facts.syncSet.governs) return
  state.log.notice(`I'm a sub-replica! Reconfiguring myself as a replica of grandmaster ${primary.title}`)
  follow(state, primary)
}

/** A claim at second hand. */
export function hearUpdate(state: ClusterState, node: Member, claim: Claim): void {
  if (claim.configEpoch <= node.configEpoch) return
  if (node !== state.myself) applyClaim(state, node, claim)
  else recallEpoch(state, claim.configEpoch)
}

/**
 * We have announced this epoch while our disk failed, and restarted without it. We take it back only after
 * the others have corrected our slots, which that restart may have made older too.
 */
function recallEpoch(state: ClusterState, epoch: bigint): void {
  const { myself } = state
  if (!myself.isPrimary || state.startingAt !== null || !state.facts.syncSet.mayTakeEpoch()) return
  myself.configEpoch = epoch
  if (epoch > state.currentEpoch) state.currentEpoch = epoch
  claimed(state)
  state.log.warning(
    `The cluster knows this node with configEpoch ${epoch}, which was not saved. Taking it again.`,
  )
}

/**
 * The same for an election that we have won: our former primary follows us in that epoch, and we follow it
 * again. Nobody else would end that circle.
 */
function recallPromotion(state: ClusterState, former: Member, epoch: bigint): void {
  if (former.slotCount === 0 || epoch <= former.configEpoch || state.facts.syncSet.governs) return
  state.myself.configEpoch = epoch
  if (epoch > state.currentEpoch) state.currentEpoch = epoch
  replacePrimary(state)
  state.startingAt = state.now
  state.log.warning(`This node was elected in epoch ${epoch}, which was not saved. It is the primary again.`)
}

function applyClaim(state: ClusterState, claimant: Member, { configEpoch, slots }: Claim): void {
  const { myself, topology, unclaimed, log } = state
  const shard = myself.primary ?? myself
  const wasOfOurShard = claimant.primary === shard || claimant.shardId === shard.shardId
  const version = topology.version
  const former = claimant.primary
  const lost: number[] = []
  makePrimary(state, claimant)
  if (configEpoch > claimant.configEpoch) {
    claimant.configEpoch = configEpoch
    if (configEpoch > state.currentEpoch) state.currentEpoch = configEpoch
    changed(state)
  }
  const defended = defendImports(state, claimant, slots)
  // A successor wins a tie: its primary has taken the same epoch without a vote. In the epoch that we have
  // won there is no other successor, only late news of our predecessor.
  const winsTie = !claimant.hasSyncSet && configEpoch !== state.wonEpoch
  // What a replaced primary is left with, its successor may have seen the shard lose.
  const yieldsTie = configEpoch === myself.configEpoch && !wasOfOurShard && isRemnant(state)
  const known = bitmapOf(state, claimant)
  for (const slot of slotsIn(slots, known)) {
    if (defended.has(slot)) continue
    const owner = topology.owner(slot)
    const losesTie = (owner === former && winsTie) || (owner === myself && yieldsTie)
    const least = losesTie ? configEpoch + 1n : configEpoch
    if (owner !== null && owner !== claimant && owner.configEpoch >= least && !unclaimed.has(slot)) continue
    assignSlot(state, slot, claimant)
    if (owner === claimant) continue
    if (owner === shard) lost.push(slot)
    if (topology.migrating.has(slot)) topology.setMigrating(slot, null)
    if (topology.importing.has(slot)) topology.setImporting(slot, claimant === shard ? null : claimant)
  }
  noteUnclaimed(state, slotsIn(known, slots))
  if (former === myself && shard === myself && lost.length > 0) bequeathOffers(state, claimant)
  if (former?.slotCount === 0 && claimant.slotCount > 0) retarget(state, former, claimant)
  if (topology.version !== version) changed(state)
  if (lost.length === 0) return
  state.hasNews ||= shard === myself
  const isFailover = wasOfOurShard || lost.length === slotsIn(slots).length
  const { governs, keepsShard } = state.facts.syncSet
  const mustStay = governs || (!wasOfOurShard && (keepsShard || isImporting(state)))
  if (shard.slotCount === 0 && !mustStay && (isFailover || state.options.allowsReplicaMigration)) {
    log.notice(`Configuration change detected. Reconfiguring myself as a replica of ${claimant.title}`)
    follow(state, claimant)
  } else {
    if (shard === myself && myself.slotCount === 0) log.notice('This primary has no slots left.')
    state.actions.push({ kind: 'drop', slots: lost })
  }
}

/**
 * Our successor has heard that these slots are taken. If we kept them, our next epoch would win them back
 * from a target that no longer expects it. Their keys go when the migration ends.
 */
function bequeathOffers(state: ClusterState, successor: Member): void {
  const slots = state.handovers.offeredSlots().filter(slot => state.topology.owner(slot) === state.myself)
  for (const slot of slots) assignSlot(state, slot, successor)
  noteUnclaimed(state, slots)
}

/**
 * Whether our shard has the only copy of keys in slots that it does not own: a full sync would delete them.
 */
export function isImporting({ topology, handovers }: ClusterState): boolean {
  return topology.importing.size > 0 || handovers.isTaking
}

/**
 * The owner may have given these slots to a node that we have not heard yet. They stay with it until then,
 * but must not pass for claims of its present epoch.
 */
function noteUnclaimed(state: ClusterState, slots: readonly number[]): void {
  for (const slot of slots) {
    state.unclaimed.add(slot)
    state.bitmap = null
    changed(state)
  }
}

/**
 * Sends an UPDATE for each node that has a newer claim on slots of this header. Returns whether there is any.
 */
export function correct(state: ClusterState, link: Link, { slots, configEpoch }: Header): boolean {
  const owners = new Set<Member>()
  const { node } = link
  // A leader of a sync set takes its epoch without a vote, and its dead predecessor may have the same. So
  // may a primary that was cut off just after a claim, and its successor.
  const hearsOfTie = (owner: Member): boolean =>
    node?.isPrimary === true &&
    owner !== node &&
    (node.hasSyncSet || (owner.shardId === node.shardId && node.claim?.holdfastFlags != null))
  for (const { owner, first, last } of state.topology.ranges()) {
    if (owner.configEpoch < configEpoch || (owner.configEpoch === configEpoch && !hearsOfTie(owner))) continue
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

/** Makes our epoch the highest, without a vote. Returns false if it is already, or must not change. */
export function bumpEpoch(state: ClusterState): boolean {
  const { myself } = state
  if (!state.facts.syncSet.mayTakeEpoch()) return false
  const isHighest = state.peers().every(node => !node.isPrimary || node.configEpoch < myself.configEpoch)
  if (myself.configEpoch !== 0n && myself.configEpoch === state.currentEpoch && isHighest) return false
  myself.configEpoch = ++state.currentEpoch
  claimed(state)
  state.log.notice(`New configEpoch set to ${myself.configEpoch}`)
  return true
}

/** Makes us the primary of our shard, with the epoch that we have taken for that. */
export function replacePrimary(state: ClusterState): void {
  const { myself } = state
  const former = myself.primary!
  makePrimary(state, myself)
  for (const slot of slotsOf(state, former)) if (!state.unclaimed.has(slot)) assignSlot(state, slot, myself)
  state.manual = null
  state.election = null
  state.challengedAt = NEVER
  state.startingAt = null
  claimed(state)
}
