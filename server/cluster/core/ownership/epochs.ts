/**
 * Config epochs that are taken without a vote. Where the registers decide, they are only for Redis's tools,
 * and for a node of another maker that joins.
 */

import { claimed } from '../saving.ts'
import type { ClusterState, GossipNode } from '../state.ts'
import { greatest, versionOwnSlots } from './slots.ts'

export function takeEpoch(state: ClusterState, epoch = state.currentEpoch + 1n): void {
  state.myself.configEpoch = epoch
  state.currentEpoch = greatest(state.currentEpoch, epoch)
  versionOwnSlots(state)
  claimed(state)
}

/** Makes our epoch the highest, unless it is already or must not change. */
export function bumpEpoch(state: ClusterState): void {
  const { myself } = state
  if (!state.facts.syncSet.mayTakeEpoch()) return
  const isHighest = state.peers().every(node => !node.isPrimary || node.configEpoch < myself.configEpoch)
  if (myself.configEpoch !== 0n && myself.configEpoch === state.currentEpoch && isHighest) return
  takeEpoch(state)
  state.log.notice(`New configEpoch set to ${myself.configEpoch}`)
}

/**
 * Of two primaries with one epoch, that with the lesser ID takes a new one.
 *
 * Departs from Redis: our replica may be winning an election, or may have won one while we were down. Under
 * Redis's rule the new epoch would undo that, so we wait.
 */
export function resolveCollision(state: ClusterState, other: GossipNode): void {
  const { myself } = state
  if (!myself.isPrimary || other.configEpoch !== myself.configEpoch || other.id < myself.id) return
  // Its next heartbeat brings us here again.
  other.agreedAt = -1
  if (state.isChallenged() || state.startingAt !== null || !state.facts.syncSet.mayTakeEpoch()) return
  takeEpoch(state)
  state.log.verbose(
    `WARNING: configEpoch collision with node ${other.title}. configEpoch set to ${myself.configEpoch}`,
  )
}
