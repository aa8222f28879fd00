/** Whether the cluster is up, as this node sees it (`cluster_state`). */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { NodeFlag } from '../cluster-node.ts'
import { START_DELAY_MS } from './detection.ts'
import { type ClusterState, type GossipNode, NEVER } from './state.ts'

/** The bounds of the time for which a primary that was cut off listens before it serves again. */
const REJOIN_DELAY_MS = { least: 500, most: 5000 }

const UNCOVERED = 'some slots have no working owner'
const MINORITY = 'this node is in a minority partition'

export function updateHealth(state: ClusterState): void {
  const { myself, topology, options, now } = state
  const voters = state.voters()
  const quorum = state.quorum()
  const covered = voters.reduce((sum, node) => sum + (node.has(NodeFlag.fail) ? 0 : node.slotCount), 0)
  const hasMajority = voters.filter(node => !node.isFailing).length >= quorum
  if (!myself.isPrimary) state.minorityAt = NEVER
  else if (!hasMajority && voters.length > 0) state.minorityAt = now
  const delay = Math.min(REJOIN_DELAY_MS.most, Math.max(REJOIN_DELAY_MS.least, options.nodeTimeout))
  const mayBeReplaced = isStarting(state, voters, quorum) || now - state.minorityAt < delay
  const isUp = hasMajority && !mayBeReplaced && (covered === SLOT_COUNT || !options.requiresFullCoverage)
  const outage = isUp || (mayBeReplaced && hasMajority) ? null : hasMajority ? UNCOVERED : MINORITY
  // Not while a new cluster is being put together.
  if (outage !== null && outage !== state.outage && (topology.isUp || state.outage !== null)) {
    state.log.warning(`The cluster is down: ${outage}.`)
    state.outage = outage
  } else if (isUp) state.outage = null
  if (isUp === topology.isUp) return
  topology.isUp = isUp
  state.log[isUp ? 'notice' : 'warning'](`Cluster state changed: ${isUp ? 'ok' : 'fail'}`)
}

/** Departs from Redis, where a primary that restarts in a minority serves until the node timeout. */
function isStarting(state: ClusterState, voters: readonly GossipNode[], quorum: number): boolean {
  if (state.startingAt === null) return false
  const heard = voters.filter(node => node === state.myself || node.pongReceived !== NEVER).length
  if (!state.facts.isLoaded()) state.startingAt = state.now
  if (!state.myself.isVoter || (heard >= quorum && state.now - state.startingAt >= START_DELAY_MS)) {
    state.startingAt = null
  }
  return state.startingAt !== null
}
