/**
 * The election of a replica in place of its primary. The candidate takes a new epoch and asks the voters;
 * each votes once in an epoch, so at most one replica gets a majority in it, and that epoch becomes its
 * term.
 *
 * Departs from Redis: a replica that knows itself to be the best asks at once; where all nodes are Holdfast a
 * lost election is repeated soon; and a primary that has restarted without its data is replaced although it
 * answers. In a shard with a sync set the winner is only nominated: it stands for election there.
 */
import { type Header, HoldfastFlag, MessageFlag } from '../bus/packet.ts'
import { NodeFlag } from '../cluster-node.ts'
import { announceFailure } from './detection.ts'
import { correct } from './ownership/claims.ts'
import { replacePrimary } from './ownership/leaders.ts'
import { primaryOfShard } from './ownership/registers.ts'
import { header, lacksRegisters, sendHeartbeat, tell } from './packets.ts'
import { changed, saveMs, send } from './saving.ts'
import type { ClusterState, Election, GossipNode, Link } from './state.ts'

/** The time for FAIL and the replicas' offsets to spread; a random time up to the same is added. */
const DELAY_MS = 500
/** The head start of each better replica. */
const RANK_DELAY_MS = 1000
/** The first wait for votes among our own nodes; it doubles with each attempt. */
const QUICK_RETRY_MS = 200
/** The time that a winner has to make itself known, before another replica of its shard gets a vote. */
const WINNER_MS = 2000
/** Both waits grow by this many saves: the vote and the claim, each of which may have to wait for another. */
const SAVES = 4
/** After this long without a byte, nothing more of a failed primary's stream is expected. */
const STREAM_ENDED_MS = 100
const EXAMINE_EVERY_MS = 100

type Cause = 'manual' | 'failed' | 'lost-data'

/** After each event. */
export function standForElection(state: ClusterState): void {
  const { myself, facts, now } = state
  const { primary } = myself
  const isOrphaned = primary !== null && (primary.has(NodeFlag.fail) || facts.primaryLostData())
  const isNews = isOrphaned && !state.isOrphaned
  state.isOrphaned = isOrphaned
  // Like the offset, it is final in an election, so that all replicas come to the same order.
  if (isNews || (!isOrphaned && now - state.examinedAt >= EXAMINE_EVERY_MS)) {
    const isUnwanted = state.options.standing === 'drained' || state.clockSkew.exists
    state.isUnready = primary !== null && (!facts.isReadyToLead() || isUnwanted)
    state.examinedAt = now
  }
  if (isNews) tell(state, primary.replicas)
  const cause = causeOf(state)
  if (cause === null || isHindered(state, cause)) {
    state.election = null
    if (cause === null) state.obstacle = null
    return
  }
  if (cause === 'manual' && facts.syncSet.governs) return nominate(state)
  state.election ??= { dueAt: now + DELAY_MS + state.random.below(DELAY_MS), attempt: 0, round: null }
  const { election } = state
  const { round } = election
  // The voters save their votes, and may have to finish another save first.
  const savingMs = facts.syncSet.governs ? 0 : SAVES * saveMs(state)
  if (round === null) {
    if (mayAsk(state, election, cause)) ask(state, election, cause)
  } else if (now - round.askedAt > patience(state, election) + savingMs) {
    // The sync set needs no votes from the bus, which slow disks may hold up.
    if (facts.syncSet.governs && cause === 'failed' && !facts.isLinked()) return nominate(state)
    state.log.notice(`Failover attempt expired, with ${round.votes.size} of ${state.quorum()} needed votes.`)
    const pause = state.isAllOurs()
      ? state.random.below(QUICK_RETRY_MS) + turnOfShard(state) * patience(state, election)
      : patience(state, election) + state.random.below(DELAY_MS)
    state.election = { dueAt: now + pause, attempt: election.attempt + 1, round: null }
  } else if (round.votes.size >= state.quorum()) {
    if (facts.syncSet.governs) return nominate(state)
    state.log.notice("Failover election won: I'm the new master.")
    state.log.notice(`configEpoch set to ${round.epoch} after successful failover`)
    myself.configEpoch = round.epoch
    state.isOrphaned = false
    replacePrimary(state)
  }
}

function nominate(state: ClusterState): void {
  state.log.notice('Failover: nominated for the election in the sync set.')
  state.manual = null
  state.election = null
  state.actions.push({ kind: 'nominate' })
}

function causeOf({ myself, manual, options, isOrphaned, facts: { syncSet } }: ClusterState): Cause | null {
  if (myself.primary === null || (myself.primary.slotCount === 0 && !syncSet.governs)) return null
  if (manual?.replica === null && manual.mayStart) return 'manual'
  if (!isOrphaned || options.noFailover || syncSet.isChangingLeader()) return null
  return myself.primary.has(NodeFlag.fail) ? 'failed' : 'lost-data'
}

/**
 * Whether this replica is no member, and its shard may have a sync set. If it has not heard its primary, the
 * other replicas tell; and an empty one that waits to become a member has nothing to offer anyway. In a
 * cache only the members that answer count, and they leave a set that cannot go on.
 */
export function isOutsideSyncSet({ myself, facts, options }: ClusterState): boolean {
  const primary = myself.primary!
  if (facts.syncSet.governs) return false
  if (options.isCache) return [primary, ...primary.replicas].some(node => node.hasSyncSet && !node.isFailing)
  if (primary.claim !== null) return primary.hasSyncSet
  return primary.replicas.some(node => node.hasSyncSet) || (facts.syncSet.keepsShard && facts.keys() === 0)
}

function isHindered(state: ClusterState, cause: Cause): boolean {
  const { facts } = state
  let obstacle = facts.unfitness()
  if (state.saving.retryAt !== null) obstacle ??= 'The cluster config file cannot be saved.'
  if (isOutsideSyncSet(state)) obstacle ??= 'It has not joined the sync set of its shard.'
  // Only an operator may give up the shard's data, and only when its primary is gone.
  const isLastResort = cause === 'manual' && state.myself.primary!.isFailing
  const isTooEmpty = cause === 'failed' && state.options.noFailoverIfEmpty && facts.offset() === 0
  if (isTooEmpty || (state.hasForeignData && cause !== 'lost-data' && !isLastResort))
    obstacle ??= 'It has not got the data of its shard yet.'
  if (cause === 'failed' && facts.dataAge() > state.options.dataAgeMax) {
    obstacle ??=
      'Disconnected from master for longer than allowed. Please check the ' +
      "'cluster-replica-validity-factor' configuration option."
  }
  if (obstacle !== null && obstacle !== state.obstacle)
    state.log.warning(`Currently unable to failover: ${obstacle}`)
  state.obstacle = obstacle
  return obstacle !== null
}

function patience(state: ClusterState, { attempt }: Election): number {
  const usual = Math.max(2 * state.options.nodeTimeout, 2000)
  return state.isAllOurs() ? Math.min(usual, QUICK_RETRY_MS * 2 ** attempt) : usual
}

/**
 * Candidates of several shards that ask in one epoch split the votes, and would ask together again. Returns
 * the place of our primary among the failed ones, from 0 to 1.
 */
function turnOfShard(state: ClusterState): number {
  const failed = state
    .voters()
    .filter(node => node.has(NodeFlag.fail) && node.replicas.some(replica => !replica.isFailing))
  return failed.filter(({ id }) => id < state.myself.primary!.id).length / Math.max(1, failed.length)
}

function rivalsOf({ myself }: Readonly<ClusterState>): GossipNode[] {
  return (myself.primary?.replicas ?? []).filter(
    node => node !== myself && !node.isGone && !node.isFailing && !node.has(NodeFlag.noFailover),
  )
}

/** For a member that stands without the votes of the bus: how long it lets a ready one go first. */
export function headStartMs(state: Readonly<ClusterState>): number {
  const yields = state.isUnready && rivalsOf(state).some(node => node.hasSyncSet && !node.isUnready)
  return yields ? RANK_DELAY_MS : 0
}

function mayAsk(state: ClusterState, { dueAt, attempt }: Election, cause: Cause): boolean {
  const { myself, facts, now } = state
  if (cause === 'manual') return attempt === 0 || now >= dueAt
  const offset = facts.offset()
  const rivals = rivalsOf(state)
  const rank = rivals.filter(node => {
    const byData = node.offset - offset
    const byReadiness = Number(state.isUnready) - Number(node.isUnready)
    // A member of a sync set fetches what it lacks. For others, less data would be a loss.
    const lead = facts.syncSet.governs && node.hasSyncSet ? byReadiness || byData : byData || byReadiness
    return lead > 0 || (lead === 0 && node.id < myself.id)
  }).length
  const areFinal = rivals.every(({ claim }) => ((claim?.holdfastFlags ?? 0) & HoldfastFlag.orphaned) !== 0)
  const isReceiving = facts.isLinked() && facts.dataAge() < STREAM_ENDED_MS
  const isUndisputed = attempt === 0 && rank === 0 && areFinal && !isReceiving && state.isAllOurs()
  if (!isUndisputed && now < dueAt + rank * RANK_DELAY_MS) return false
  state.log.notice(`Start of election, with rank #${rank} and offset ${offset}.`)
  return true
}

function ask(state: ClusterState, election: Election, cause: Cause): void {
  const primary = state.myself.primary!
  // Our request must not overtake the FAIL of another node. With the new epoch, this packet would begin a
  // save behind which the vote had to wait.
  if (cause === 'failed' && state.now - primary.failedAt < DELAY_MS) announceFailure(state, primary)
  const epoch = ++state.currentEpoch
  changed(state)
  election.round = { epoch, askedAt: state.now, votes: new Set() }
  if (cause === 'lost-data')
    state.log.warning(`My master ${primary.title} has restarted without data that I have.`)
  state.log.notice(`Starting a failover election for epoch ${epoch}.`)
  const packet = {
    type: 'auth-req',
    header: header(state, cause === 'failed' ? 0 : MessageFlag.forceAck),
  } as const
  for (const peer of state.peers()) send(state, peer.outbound, packet)
}

export function countVote({ election }: ClusterState, voter: GossipNode, { currentEpoch }: Header): void {
  if (voter.isVoter && election?.round?.epoch === currentEpoch) election.round.votes.add(voter)
}

/** A replica asks for our vote. */
export function vote(state: ClusterState, link: Link, candidate: GossipNode, request: Header): void {
  if (!state.myself.isVoter) return
  // The winner then knows what a majority knows, before it serves.
  if (lacksRegisters(state, candidate)) sendHeartbeat(state, link, 'pong')
  const denial = denialOf(state, link, candidate, request)
  if (denial !== null) return state.log.warning(`Failover auth denied to ${candidate.title}: ${denial}`)
  state.lastVoteEpoch = state.currentEpoch
  candidate.primary!.vote = { replica: candidate, at: state.now }
  changed(state)
  send(state, link, { type: 'auth-ack', header: header(state) })
  state.log.notice(`Failover auth granted to ${candidate.title} for epoch ${state.currentEpoch}`)
}

function denialOf(state: ClusterState, link: Link, candidate: GossipNode, request: Header): string | null {
  const { currentEpoch } = state
  const { primary } = candidate
  if (request.currentEpoch < currentEpoch)
    return `reqEpoch (${request.currentEpoch}) < curEpoch(${currentEpoch})`
  if (state.lastVoteEpoch >= currentEpoch) return `already voted for epoch ${currentEpoch}`
  if (candidate.isPrimary) return 'it is a master node'
  if (primary === null || primary.id !== request.primary) return "I don't know its master"
  if (!primary.has(NodeFlag.fail) && (request.messageFlags & MessageFlag.forceAck) === 0)
    return 'its master is up'
  if (
    primary.hasSyncSet &&
    !state.options.isCache &&
    ((request.holdfastFlags ?? 0) & HoldfastFlag.member) === 0
  )
    return 'it is not in the sync set of its shard'
  const { vote } = primary
  // The winner is silent while its claim is being saved, and a second winner would lose its first writes.
  const winnerMs = WINNER_MS + SAVES * saveMs(state)
  if (vote !== null && vote.replica !== candidate && state.now - vote.at < winnerMs) {
    return `I have just voted for ${vote.replica.id}, of the same master`
  }
  if (!state.usesRegisters) return correct(state, link, request) ? 'one of its slots has a newer owner' : null
  return (primaryOfShard(state, primary.shardId) ?? primary) === primary
    ? null
    : 'its master has been replaced'
}
