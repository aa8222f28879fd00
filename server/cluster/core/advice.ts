/**
 * What an operator can do about slots that nobody serves, for the log and for CLUSTERDOWN. It is said only
 * when the outage has lasted longer than a failover takes, and decides nothing.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { giveUpShards, hostAndPort, IF_GONE } from '../../../shared/replication/remedies.ts'
import { NodeFlag } from '../cluster-node.ts'
import { type ClusterState, type GossipNode, NEVER, type Place } from './state.ts'

const LASTING_MS = 3000
/** So many primaries are named by their addresses. */
const NAMED_MAX = 3

/** At each tick. */
export function advise(state: ClusterState): void {
  const { topology, now } = state
  const advice = adviceOf(state)
  state.stoppedAt = advice === '' ? null : (state.stoppedAt ?? now)
  const due = now - (state.stoppedAt ?? now) >= LASTING_MS ? advice : ''
  if (due !== '' && due !== topology.advice) state.log.warning(`Slots are not served: ${due}`)
  topology.advice = due
}

/** For clients, with the port that they use. */
export function whereIs({ ip, tcpPort, tlsPort }: Place): string {
  return hostAndPort(ip || '127.0.0.1', tcpPort || tlsPort)
}

/** Whether another node answers at the address of this primary, and of each of its silent replicas. */
export function isEmptied(primary: GossipNode): boolean {
  const isDisplaced = (node: GossipNode): boolean =>
    node.displacedFrom !== null && node.has(NodeFlag.noAddress)
  return isDisplaced(primary) && [...primary.replicas].every(node => isDisplaced(node) || !node.isFailing)
}

function adviceOf(state: ClusterState): string {
  const { myself, caller } = state
  const voters = state.voters()
  if (voters.length === 0) {
    if (caller === null || state.members.size > 1) return ''
    const command = `holdfast status ${whereIs(caller)}`
    return `this node is blank, but a cluster expects a member at its address. "${command}" says what to do.`
  }
  const failing = voters.filter(node => node.isFailing)
  // Without a majority nobody is marked as failed.
  const lost =
    voters.length - failing.length < state.quorum()
      ? failing
      : failing.filter(node => node.has(NodeFlag.fail))
  if (lost.length > 0) return adviceOnLost(state, lost)
  const unassigned = SLOT_COUNT - voters.reduce((sum, { slotCount }) => sum + slotCount, 0)
  if (unassigned === 0 || state.members.size === 1) return ''
  const command = giveUpShards(whereIs(myself), ['unassigned'])
  return `${unassigned} slots have no owner. If no node with their keys will return, run "${command}".`
}

function adviceOnLost(state: ClusterState, lost: readonly GossipNode[]): string {
  const here = whereIs(state.myself)
  const names = lost.slice(0, NAMED_MAX).map(node => (node.ip === '' ? node.id.slice(0, 8) : whereIs(node)))
  const who = `${names.join(', ')}${lost.length > NAMED_MAX ? ` and ${lost.length - NAMED_MAX} more` : ''}`
  const [primaries, them] = lost.length === 1 ? ['primary', 'it'] : ['primaries', 'them']
  const command = giveUpShards(
    here,
    lost.map(({ id }) => id),
  )
  if (lost.every(isEmptied)) {
    const what = `a blank node answers in the place of the ${primaries} ${who}, and no replica has taken over`
    return `${what}. Bring the data back; if that is impossible, run "${command}".`
  }
  if (state.peers().every(({ pongReceived }) => pongReceived === NEVER)) {
    const moved = `if they have new addresses, run "holdfast cluster fix ${here},<their addresses>"`
    return `no other node has answered since the start. Start them; ${moved}. ${IF_GONE}`
  }
  const what = `no replica has taken over from the ${primaries} ${who}`
  return `${what}. Bring ${them} back with the data, or wait for nodes that are busy. ${IF_GONE}`
}
