/**
 * No two primaries may keep one epoch: that with the smaller ID takes a new one.
 *
 * Departs from Redis, which does so at once. The new epoch covers all its slots, so a primary that has been
 * replaced and does not know yet would undo the failover. One that has replicas asks the others first.
 */
import { Canvass } from './canvass.ts'
import { claimed } from './saving.ts'
import type { ClusterState, Member } from './state.ts'

function collides({ myself }: ClusterState, other: Member): boolean {
  return (
    myself.isPrimary && other.isPrimary && other.configEpoch === myself.configEpoch && other.id > myself.id
  )
}

/** After a claim of that primary. */
export function noteCollision(state: ClusterState, other: Member): void {
  if (!collides(state, other)) return
  state.collision = { other, canvass: state.collision?.canvass ?? null }
  // Its next heartbeat tells us again, if another has been noted in its place meanwhile.
  other.agreedAt = -1
  resolveCollision(state)
}

/** After each event. */
export function resolveCollision(state: ClusterState): void {
  const { myself, collision, facts } = state
  if (collision === null) return
  const { other } = collision
  if (!collides(state, other)) state.collision = null
  if (state.collision === null || state.isChallenged() || state.startingAt !== null) return
  if (!facts.syncSet.mayTakeEpoch()) return
  if (myself.isVoter && myself.replicas.length > 0 && !facts.syncSet.governs) {
    if (collision.canvass?.isRecent !== true)
      collision.canvass = new Canvass(
        state,
        state.voters().filter(node => node !== myself),
      )
    if (!collision.canvass.hasMajority) return
  }
  state.collision = null
  myself.configEpoch = ++state.currentEpoch
  claimed(state)
  state.log.verbose(
    `WARNING: configEpoch collision with node ${other.title}. configEpoch set to ${myself.configEpoch}`,
  )
}
