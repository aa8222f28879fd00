/**
 * Failure detection. A node that does not answer for the node timeout is suspected (PFAIL); when a majority
 * of the voters suspects it too, it has failed (FAIL), and all nodes are told.
 *
 * Departs from Redis: a voter tells the replicas of a primary at once that it suspects it; and where all
 * nodes are Holdfast, a primary whose process is gone is suspected without a wait.
 */
import { BUSY_SHOWN_MS } from '../../../shared/replication/hello.ts'
import { NodeFlag } from '../cluster-node.ts'
import { dueForLease } from './lease.ts'
import { header, sendHeartbeat, tell } from './packets.ts'
import { send } from './saving.ts'
import type { ClusterState, GossipNode } from './state.ts'

/** A restarted primary waits this long before it serves, to hear whether it has been replaced. */
export const START_DELAY_MS = 2000
/** Every tenth tick, one of this many random nodes gets a PING. */
const PING_SAMPLE = 5
/** Enough to outlast the moment in which a dying process still has its port. */
const EAGER_DIALS = 3

/** At each tick. */
export function pingPeers(state: ClusterState): void {
  const idle = state.peers().filter(node => node.outbound?.isOpen && node.pingSent === null)
  const due = new Set(idle.filter(node => state.now - node.pongReceived > state.options.pingInterval))
  for (const node of dueForLease(state, idle)) due.add(node)
  const { primary } = state.myself
  if (primary !== null && idle.includes(primary)) {
    const isUnconfirmed = !state.facts.isLinked() && !isPrimaryConfirmed(state, state.now)
    const owesShard = !primary.hasToldShard && primary.claim?.holdfastFlags != null
    if (isUnconfirmed || owesShard) due.add(primary)
  }
  if (state.ticks % 10 === 0 && idle.length > 0) {
    const sample = Array.from({ length: PING_SAMPLE }, () => idle[state.random.below(idle.length)]!)
    due.add(sample.reduce((a, b) => (b.pongReceived < a.pongReceived ? b : a)))
  }
  for (const node of due) sendHeartbeat(state, node.outbound, 'ping')
}

/**
 * Whether our primary has answered at its address since its stream ended. Otherwise its link on the bus may
 * only seem to be open.
 */
export function isPrimaryConfirmed({ myself: { primary }, facts }: ClusterState, now: number): boolean {
  if (primary === null || !primary.isPrimary || !primary.outbound?.isAnswered) return false
  return now - primary.pongReceived < facts.dataAge()
}

/** The node has sent a PONG on our link to it. */
export function answered(state: ClusterState, node: GossipNode): void {
  if (node.isGone) node.returnedAt = state.now
  // The reports are about the outage that has just ended. Those that still hold come again.
  if (node.has(NodeFlag.pfail) || node.isGone) node.reports.clear()
  node.isGone = false
  node.pingSent = null
  node.pongReceived = state.now
  node.leasedAt = node.outbound?.askedAt ?? node.leasedAt
  node.eagerDials = EAGER_DIALS
  node.flags &= ~NodeFlag.pfail
}

/** That node works on a long command: its silence so far does not count. This binds us to no lease. */
export function noteBusy(state: ClusterState, id: string): void {
  const node = state.members.get(id)
  if (node !== undefined) node.busyAt = node.dataReceived = state.now
}

export function isBusy({ now }: ClusterState, node: GossipNode): boolean {
  return node.busyAt === node.dataReceived && now - node.busyAt < BUSY_SHOWN_MS && !node.isFailing
}

/** After each event. */
export function detectFailures(state: ClusterState): void {
  const quorum = state.quorum()
  for (const node of state.peers()) {
    if (!node.isFailing && (isSilent(state, node) || isDead(state, node))) {
      node.flags |= NodeFlag.pfail
      state.log.verbose(`*** NODE ${node.id} possibly failing`)
      if (state.myself.isVoter) tell(state, node.replicas)
    }
    if (node.has(NodeFlag.pfail)) failIfAgreed(state, node, quorum)
    else if (node.has(NodeFlag.fail)) clearIfBack(state, node)
  }
}

function isSilent({ now, options }: ClusterState, node: GossipNode): boolean {
  return node.pingSent !== null && now - Math.max(node.pingSent, node.dataReceived) > options.nodeTimeout
}

/**
 * It has run, both its links have ended, and its address refuses us. That is acted on only if a failover can
 * follow: otherwise a quick restart is better not noticed.
 */
function isDead(state: ClusterState, node: GossipNode): boolean {
  if (!node.isGone || node.inbound !== null || node.claim === null || !node.isVoter) return false
  if (!state.options.fastFailover || !state.isAllOurs()) return false
  const hasSuccessor = node.replicas.some(
    replica => !replica.isGone && !replica.isFailing && !replica.has(NodeFlag.noFailover),
  )
  return (
    hasSuccessor && state.voters().filter(voter => !voter.isGone && !voter.isFailing).length >= state.quorum()
  )
}

/** The voters that have lately said that the node is down, without ourselves. */
export function failureReports({ now, options }: ClusterState, node: GossipNode): number {
  for (const [voter, at] of node.reports) {
    if (now - at > 2 * options.nodeTimeout || !voter.isVoter) node.reports.delete(voter)
  }
  return node.reports.size
}

function failIfAgreed(state: ClusterState, node: GossipNode, quorum: number): void {
  if (failureReports(state, node) + (state.myself.isVoter ? 1 : 0) < quorum) return
  state.log.notice(`Marking node ${node.title} as failing (quorum reached).`)
  markFailed(state, node)
  announceFailure(state, node)
}

export function markFailed(state: ClusterState, node: GossipNode): void {
  node.flags = (node.flags & ~NodeFlag.pfail) | NodeFlag.fail
  node.failedAt = state.now
}

export function announceFailure(state: ClusterState, node: GossipNode): void {
  const packet = { type: 'fail', header: header(state), node: node.id } as const
  for (const peer of state.peers()) send(state, peer.outbound, packet)
}

/** A primary with slots stays failed for a while, so that its replicas can finish their election. */
function clearIfBack(state: ClusterState, node: GossipNode): void {
  const { now, options } = state
  const hasRestarted = node.returnedAt > node.failedAt - START_DELAY_MS && state.isAllOurs()
  const due = !node.isVoter
    ? node.failedAt
    : Math.min(
        node.failedAt + 2 * options.nodeTimeout,
        hasRestarted ? node.returnedAt + START_DELAY_MS : Number.POSITIVE_INFINITY,
      )
  if (now < due || node.isGone) return
  if (node.pongReceived <= due) {
    if (node.pingSent === null) sendHeartbeat(state, node.outbound, 'ping')
    return
  }
  node.flags &= ~NodeFlag.fail
  node.reports.clear()
  const why = node.isVoter
    ? 'is reachable again and nobody is serving its slots after some time.'
    : `${node.isReplica ? 'replica' : 'master without slots'} is reachable again.`
  state.log.notice(`Clear FAIL state for node ${node.title}: ${why}`)
}
