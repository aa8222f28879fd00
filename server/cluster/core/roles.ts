/** What a heartbeat says of its sender: its role, its epoch and its slots. */
import { type Header, slotsIn } from '../bus/packet.ts'
import { follow, makePrimary, makeReplica, setEpoch } from './members.ts'
import { applyClaim, correct, hearUpdate, recallPromotion } from './ownership/claims.ts'
import { resolveCollision } from './ownership/epochs.ts'
import { primaryOfShard } from './ownership/registers.ts'
import { route } from './ownership/slots.ts'
import { bitmapOf, sendHeartbeat } from './packets.ts'
import type { ClusterState, GossipNode, Link } from './state.ts'

export function hearRole(state: ClusterState, link: Link, sender: GossipNode, header: Header): void {
  if (isOvertaken(state, link, sender, header)) return
  // Most heartbeats repeat the last, and a look at all their slots would be most of the bus's work.
  const isKnown = sender.agreedAt === state.saving.latest && isSame(sender.claim!, header)
  sender.claim = header
  if (isKnown) return
  if (header.primary !== null) hearReplica(state, sender, header)
  else if (!state.usesRegisters) applyClaim(state, sender, header)
  else {
    makePrimary(state, sender)
    // It falls if the node has restarted without its last one, which does no harm here.
    setEpoch(state, sender, header.configEpoch)
    route(state, state.register.runsOf(slotsIn(header.slots, bitmapOf(state, sender))))
  }
  sender.agreedAt = !state.usesRegisters && correct(state, link, header) ? -1 : state.saving.latest
  if (header.primary === null) resolveCollision(state, sender)
}

function isSame(a: Header, b: Header): boolean {
  return a.primary === b.primary && a.configEpoch === b.configEpoch && Buffer.compare(a.slots, b.slots) === 0
}

/**
 * A node's packets arrive on two links, so an old header may come after a new one. Where that is possible we
 * do not believe it, and ask.
 */
function isOvertaken(state: ClusterState, link: Link, sender: GossipNode, header: Header): boolean {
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

function hearReplica(state: ClusterState, sender: GossipNode, header: Header): void {
  const { myself } = state
  const named = state.members.get(header.primary!) ?? null
  const primary = named === sender ? null : named
  if (state.usesRegisters) {
    // Only a later term replaces a leader. This header is older than its election, or it has lost that.
    if (primary?.shardId === sender.shardId && primaryOfShard(state, sender.shardId) === sender) return
  } else if (primary === myself && myself.primary === sender)
    recallPromotion(state, sender, header.configEpoch)
  // It has been replaced, and we hear that from it first. Its slots must not be without an owner meanwhile.
  else if (primary !== null && primary !== myself && sender.isVoter) hearUpdate(state, primary, header)
  const isNewReplica = primary === myself && sender.primary !== myself
  makeReplica(state, sender, primary)
  if (isNewReplica) sendHeartbeat(state, sender.outbound, 'pong')
  if (myself.primary !== sender || primary === null || !primary.isPrimary || primary === myself) return
  if (state.facts.syncSet.governs) return
  state.log.notice(`I'm a sub-replica! Reconfiguring myself as a replica of grandmaster ${primary.title}`)
  follow(state, primary)
}
