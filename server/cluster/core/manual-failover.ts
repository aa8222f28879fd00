/**
 * CLUSTER FAILOVER, which loses no write: the replica sends MFSTART, the primary pauses its writes and
 * reports its offset, and the replica stands for election when it has reached that offset. FORCE leaves out
 * the primary, TAKEOVER the election too.
 *
 * A member of a sync set needs no votes: in all three forms it stands for election there.
 *
 * The server pauses its writes for as long as `state.manual` names a replica.
 */
import { type Header, HoldfastFlag, MessageFlag } from '../bus/packet.ts'
import { NodeFlag } from '../cluster-node.ts'
import { isOutsideSyncSet } from './election.ts'
import { close } from './links.ts'
import { bumpEpoch } from './ownership/epochs.ts'
import { replacePrimary } from './ownership/leaders.ts'
import { header, sendHeartbeat } from './packets.ts'
import { send } from './saving.ts'
import { type ClusterState, type GossipNode, NEVER } from './state.ts'

/** After this, the replica's attempt has ended too. */
const PAUSE_MARGIN_MS = 1000
const TELL_EVERY_MS = 100

type FailoverMode = 'plain' | 'force' | 'takeover'

/** Returns an error, or null. */
export function failOver(state: ClusterState, mode: FailoverMode): string | null {
  const { myself, log } = state
  const { primary } = myself
  if (myself.isPrimary) return 'ERR You should send CLUSTER FAILOVER to a replica'
  if (primary === null) return "ERR I'm a replica but my master is unknown to me"
  if (mode === 'plain' && (primary.has(NodeFlag.fail) || !primary.outbound?.isOpen)) {
    return 'ERR Master is down or failed, please use CLUSTER FAILOVER FORCE'
  }
  if (state.options.standing === 'learner' && mode !== 'takeover')
    return 'ERR This replica is no voter of its shard; "holdfast members add" makes it one'
  if (isOutsideSyncSet(state)) return 'ERR This replica has not joined the sync set of its shard'
  // A plain failover waits until the data is complete.
  const unfitness = mode === 'plain' ? null : state.facts.unfitness()
  if (unfitness !== null) return `ERR This replica cannot be promoted now. ${unfitness}`
  if (mode === 'takeover' && !state.facts.syncSet.governs) {
    log.notice('Taking over the master (user request).')
    bumpEpoch(state)
    replacePrimary(state)
    return null
  }
  log.notice(`${mode === 'plain' ? 'Manual' : 'Forced'} failover user request accepted.`)
  const endsAt = state.now + state.options.manualFailoverTimeout
  state.manual = { replica: null, endsAt, primaryOffset: null, mayStart: mode !== 'plain' }
  state.election = null
  if (mode === 'plain') send(state, primary.outbound, { type: 'mfstart', header: header(state) })
  return null
}

/** MFSTART has arrived. */
export function pauseFor(state: ClusterState, replica: GossipNode): void {
  if (replica.primary !== state.myself || !state.myself.isPrimary) return
  state.log.notice(`Manual failover requested by replica ${replica.title}.`)
  state.manual = {
    replica,
    link: replica.inbound,
    endsAt: state.now + state.options.manualFailoverTimeout + PAUSE_MARGIN_MS,
    toldAt: NEVER,
  }
}

/** A packet of our primary has arrived. */
export function hearPrimary(state: ClusterState, { messageFlags, holdfastFlags, offset }: Header): void {
  const { manual } = state
  const isAsked = ((holdfastFlags ?? 0) & HoldfastFlag.takeOver) !== 0
  // A primary that asks knows of no attempt. One that waits for its pause would wait until the timeout.
  if (isAsked && (manual === null || (manual.replica === null && !manual.mayStart))) {
    failOver(state, 'plain')
  } else if (manual?.replica === null && (messageFlags & MessageFlag.paused) !== 0) {
    if (manual.primaryOffset === null) {
      state.log.notice(`Received replication offset for paused master manual failover: ${offset}`)
    }
    manual.primaryOffset = offset
  }
}

/** After each event. */
export function advanceManualFailover(state: ClusterState): void {
  const { manual, facts, now } = state
  if (manual === null) return
  if (now > manual.endsAt) {
    if (manual.replica !== null && awaitsOutcome(state, manual.replica, manual.endsAt)) return
    state.log.warning('Manual failover timed out.')
    state.manual = null
    state.election = null
  } else if (manual.replica !== null && manual.replica.inbound !== manual.link && facts.syncSet.governs) {
    // If it is elected all the same, it gets every committed write.
    state.log.warning('Manual failover given up: the connection of the replica has ended.')
    state.manual = null
  } else if (manual.replica !== null) {
    if (!facts.isPaused() || !facts.syncSet.isCommitted() || now - manual.toldAt < TELL_EVERY_MS) return
    manual.toldAt = now
    sendHeartbeat(state, manual.replica.outbound, 'ping')
  } else if (!manual.mayStart && manual.primaryOffset !== null) {
    if (!facts.isLinked() || facts.offset() < manual.primaryOffset) return
    manual.mayStart = true
    state.log.notice('All master replication stream processed, manual failover can start.')
  }
}

/**
 * The replica may have won without our knowledge, and would lack what we wrote from now on. Only its answer
 * on a new link is sure to be later than its attempt. A sync set loses no committed write in any case.
 */
function awaitsOutcome(state: ClusterState, replica: GossipNode, endedAt: number): boolean {
  // Its own packets keep a replica from failing, even if ours do not reach it.
  const isDeaf = state.now - Math.max(replica.pingSent ?? state.now, endedAt) > state.options.nodeTimeout
  const isLost = isDeaf || replica.isFailing || replica.isGone || state.members.get(replica.id) !== replica
  if (isLost || state.facts.syncSet.governs) return false
  if (replica.outbound !== null && replica.outbound.createdAt <= endedAt) close(state, replica.outbound)
  return !replica.outbound?.isAnswered
}

/** The replicas that would take over if we asked them, the best first. */
export function successors({ myself, facts }: ClusterState): GossipNode[] {
  return myself.replicas
    .filter(node => node.claim?.holdfastFlags != null && node.outbound?.isAnswered)
    .filter(node => !node.isFailing && !node.has(NodeFlag.noFailover))
    .filter(node => node.hasSyncSet || !facts.syncSet.governs)
    .sort((a, b) => Number(a.isUnready) - Number(b.isUnready) || b.offset - a.offset)
}

/** Asks one of `successors` to begin a manual failover. */
export function handOver(state: ClusterState, replica: GossipNode): void {
  sendHeartbeat(state, replica.outbound, 'ping', HoldfastFlag.takeOver)
}
