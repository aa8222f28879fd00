/**
 * The lease of a primary without a sync set. A voter that has answered a PING does not suspect us of silence
 * for a node timeout from when we sent it. While a majority is so bound, no replica can be elected; otherwise
 * writes wait, until the lease is back or the cluster is down for us.
 *
 * Departs from Redis, where a primary that is cut off goes on until its own PINGs have timed out, which may
 * be later than those of the others. Nothing is sent for the lease but PINGs.
 */
import { NodeFlag } from '../cluster-node.ts'
import type { ClusterState, GossipNode } from './state.ts'

/** The end of a lease is noticed only at the next tick. */
const MARGIN_MS = 150
/** With a shorter node timeout, ticks could not renew it in time. */
const NODE_TIMEOUT_MIN_MS = 500

/** A mixed cluster keeps Redis's behaviour. Of two voters, one alone elects nobody. */
function needsLease(state: ClusterState): boolean {
  const { myself, options, facts } = state
  if (!myself.isVoter || facts.syncSet.governs || options.nodeTimeout < NODE_TIMEOUT_MIN_MS) return false
  const hasSuccessor = myself.replicas.some(node => !node.has(NodeFlag.noFailover))
  return hasSuccessor && state.voters().length > 2 && state.isAllOurs()
}

/** The share of the lease time that has passed since that node last granted it. */
function usedShare({ now, options }: ClusterState, node: GossipNode): number {
  return (now - node.leasedAt) / (options.nodeTimeout - MARGIN_MS)
}

/** Those of the nodes that are to get a PING for the lease. */
export function dueForLease(state: ClusterState, nodes: readonly GossipNode[]): GossipNode[] {
  return needsLease(state) ? nodes.filter(node => node.isVoter && usedShare(state, node) > 0.5) : []
}

/** After each event. */
export function checkLease(state: ClusterState): void {
  const { myself, topology } = state
  const isBound = (node: GossipNode): boolean => node === myself || usedShare(state, node) < 1
  const lacks = topology.isUp && needsLease(state) && state.voters().filter(isBound).length < state.quorum()
  if (lacks && !state.lacksLease) state.log.warning('Pausing writes: no majority of the primaries answers.')
  state.lacksLease = lacks
}
