/**
 * A primary takes a new epoch by itself, without a vote, when another has the same one and a greater ID, or
 * when it has been outbid for a slot that it has imported (`imports.ts`).
 *
 * Departs from Redis, which resolves a collision at once. The new epoch covers all its slots, so a primary
 * that is being replaced and does not know would undo the failover. One that has replicas asks first.
 */
import { Canvass } from './canvass.ts'
import { claimed } from './saving.ts'
import type { ClusterState, Member, Renewal } from './state.ts'

function collides({ myself }: ClusterState, other: Member): boolean {
  return other.isPrimary && other.configEpoch === myself.configEpoch && other.id > myself.id
}

/** Whether we have been replaced, and are left with slots that our successor does not claim. */
export function isRemnant(state: ClusterState): boolean {
  const { myself } = state
  const isSuccessor = (node: Member): boolean =>
    node !== myself && node.shardId === myself.shardId && node.configEpoch >= myself.configEpoch
  return myself.isVoter && !state.facts.syncSet.governs && state.voters().some(isSuccessor)
}

function renewalOf(state: ClusterState): Renewal {
  return (state.renewal ??= { rival: null, isOutbid: false, canvass: null })
}

/** After a claim of that primary. */
export function resolveCollision(state: ClusterState, other: Member): void {
  if (!state.myself.isPrimary || !collides(state, other)) return
  renewalOf(state).rival = other
  // Its next heartbeat tells us again, if another has been noted in its place meanwhile.
  other.agreedAt = -1
  renewEpoch(state)
}

export function outbid(state: ClusterState): void {
  if (!state.facts.syncSet.mayTakeEpoch()) return
  renewalOf(state).isOutbid = true
  renewEpoch(state)
}

/** After each event. */
export function renewEpoch(state: ClusterState): void {
  const { myself, renewal, log } = state
  if (renewal === null) return
  const { rival, isOutbid } = renewal
  const isNeeded = myself.isPrimary && (isOutbid || collides(state, rival!))
  if (isNeeded && !isSafe(state, renewal)) return
  state.renewal = null
  if (!isNeeded) return
  // The source may be taking the next epoch right now, to resolve its collision with our last.
  state.currentEpoch += isOutbid ? 2n : 1n
  const epoch = state.currentEpoch
  myself.configEpoch = epoch
  claimed(state)
  if (isOutbid) log.notice(`New configEpoch set to ${epoch}`)
  else log.verbose(`WARNING: configEpoch collision with node ${rival!.title}. configEpoch set to ${epoch}`)
}

function isSafe(state: ClusterState, renewal: Renewal): boolean {
  const { myself, facts } = state
  if (!facts.syncSet.mayTakeEpoch()) return false
  if (facts.syncSet.governs && renewal.isOutbid) return true
  if (state.isChallenged() || state.startingAt !== null) return false
  if (facts.syncSet.governs || !myself.isVoter) return true
  if (myself.replicas.length === 0 && !isRemnant(state)) return true
  if (renewal.canvass?.isRecent !== true) {
    const others = state.voters().filter(node => node !== myself)
    renewal.canvass = new Canvass(state, others)
  }
  return renewal.canvass.hasMajority
}
