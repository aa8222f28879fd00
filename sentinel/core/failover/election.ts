/*
 * Elects the leader of a failover. A sentinel votes once per master and epoch, for the first candidate that
 * asks, and its vote is on disk before any candidate counts it (saving.ts explains what happens when
 * the disk refuses). A candidate needs a majority of all known sentinels, and at least the quorum.
 *
 * Departures from Redis: instead of waiting for a random time, the sentinels stand in a fixed order, the
 * first at once, so that they do not split the vote when all reach ODOWN at the same instant. One that was
 * not elected tries again within two seconds in a new epoch, while Redis waits twice failover-timeout (six
 * minutes by default). To compensate, a sentinel that has voted for another does not stand itself for a
 * limited time, which is longer while that leader's hellos arrive; and an elected leader at work replies with
 * its own name instead of a new vote.
 *
 * Some disks need seconds to save a vote. So the waits grow by what our own saves take; and after two lost
 * elections, each candidacy may last twice as long as the previous one, and so may the pause after it.
 */
import { helloCommand, type Step } from '../context.ts'
import { ask, question } from '../monitoring/detection.ts'
import { randomBelow } from '../random.ts'
import { abstains, mayHaveVoted, saveMs } from '../saving.ts'
import { votesNeeded } from '../state.ts'
import { electionMs } from '../sync-set.ts'
import type { Instance, Master } from '../types.ts'

/** Published on a voter's port, with a run ID and an epoch, by a candidate that gives up. */
export const WITHDRAWN = 'withdrawn '

/** The time that a sentinel has to stand, before the next in the order does. */
const TURN_MS = 75
/** The time that it then has to save its vote and ask for ours. */
const SAVING_MS = 500
/** The maximum duration of a candidacy; see `doublings`. */
const CANDIDACY_MS = 1000
const DOUBLINGS_MAX = 3
const RETRY_MIN_MS = 50
const RETRY_MAX_MS = 900
/** After voting for another leader, we do not stand until this long after its last sign of life... */
const LEADER_GRACE_MS = 4000
/** ...but at most this long in total for all other leaders of one outage. */
const FOREIGN_MAX_MS = 12_000
/** For this long after its start, an elected leader does not vote for others. */
const LEADING_MS = 5000

/**
 * Votes if that is still possible in this epoch; the valid vote is then in master.leader and
 * master.leaderEpoch.
 */
export function vote(step: Step, master: Master, epoch: number, candidate: string): void {
  const { state } = step
  if (epoch > state.currentEpoch) {
    state.currentEpoch = epoch
    step.persist()
    step.event('warning', '+new-epoch', master, null, String(epoch))
  }
  if (master.leaderEpoch >= epoch || state.currentEpoch > epoch) return
  if (candidate !== state.myid && isLeading(step, master)) return
  if (mayHaveVoted(step, epoch) && !(candidate === state.myid && master.failoverForced)) return
  master.leader = candidate
  master.leaderEpoch = epoch
  step.persist()
  step.event('warning', '+vote-for-leader', master, null, `${candidate} ${epoch}`)
  if (candidate !== state.myid) makeRoomFor(step, master)
}

function isLeading(step: Step, master: Master): boolean {
  const working = master.failoverState !== 'none' && master.failoverState !== 'wait_start'
  return working && step.now - master.failoverStartTime < LEADING_MS
}

/** After voting for another candidate: we do not stand ourselves for a while. */
function makeRoomFor(step: Step, master: Master): void {
  master.failoverScheduledAt = 0
  const fresh = master.foreignVoteSince !== 0 && step.now - master.foreignVoteSince < 2 * FOREIGN_MAX_MS
  if (!fresh) master.foreignVoteSince = step.now
  postpone(step, master)
}

function postpone(step: Step, master: Master): void {
  const latest = master.foreignVoteSince + Math.min(master.failoverTimeout, FOREIGN_MAX_MS)
  const until = Math.min(step.now + Math.min(master.failoverTimeout, LEADER_GRACE_MS), latest)
  master.failoverNotBefore = Math.max(master.failoverNotBefore, until + electionMs(master))
}

/** The leader we voted for is alive and may still be at work. */
export function leaderGreeted(step: Step, master: Master, peer: Instance): void {
  if (!master.odown || master.leader !== peer.runId || master.foreignVoteSince === 0) return
  if (peer.helloEpoch >= master.leaderEpoch) postpone(step, master)
}

/** Whether an automatic failover must start now; schedules one when it becomes possible. */
export function failoverIsDue(step: Step, master: Master): boolean {
  // The candidate that has our vote gets it only after the save, and waits for a save of its own.
  const savingMs = master.foreignVoteSince === 0 ? 0 : saveMs(step)
  const early = step.now < master.failoverNotBefore + savingMs || abstains(step) || master.isUnlisted
  if (!master.odown || master.failoverState !== 'none' || early) {
    master.failoverScheduledAt = 0
    return false
  }
  if (master.failoverScheduledAt === 0) master.failoverScheduledAt = step.now
  return step.now >= master.failoverScheduledAt + TURN_MS * sentinelsAhead(step, master)
}

/**
 * How many reachable sentinels stand before us. The order is that of the run IDs; it begins one later in each
 * epoch, so that a sentinel that cannot win is not always the first.
 */
function sentinelsAhead({ state }: Step, { sentinels }: Master): number {
  const ids = [state.myid, ...sentinels.keys()].sort()
  const first = state.currentEpoch % ids.length
  const order = [...ids.slice(first), ...ids.slice(0, first)]
  const ahead = order.slice(0, order.indexOf(state.myid)).map(id => sentinels.get(id)!)
  return ahead.filter(peer => peer.command.connected && !peer.sdown).length
}

/**
 * While our vote is being saved, the next sentinel's turn comes, it stands too, and the vote is split. So we
 * ask the peers first, and they save their votes while we save ours, which counts only then. A disk that
 * is still busy with an earlier save may hang; then they only get an ordinary question in the new epoch.
 */
export function announceCandidacy(step: Step, master: Master): void {
  if (step.settled) return requestVotes(step, master)
  const command = question(master, master.failoverEpoch, '*')
  for (const peer of master.sentinels.values()) step.send(peer, 'intent', [command])
}

/** Our disk keeps us from using the votes that we have, so their owners must not wait for us. */
export function withdraw(step: Step, master: Master): void {
  const text = `${WITHDRAWN}${step.state.myid} ${master.failoverEpoch}`
  for (const peer of votersOf(step, master)) step.send(peer, 'intent', [helloCommand(master, peer, text)])
}

/** `candidacy`: a run ID and an epoch. */
export function noteWithdrawal(step: Step, candidacy: string): void {
  for (const master of step.state.masters.values()) {
    if (candidacy !== `${master.leader} ${master.leaderEpoch}` || master.foreignVoteSince === 0) continue
    master.foreignVoteSince = 0
    master.failoverNotBefore = step.now
  }
}

function votersOf({ state }: Step, { failoverEpoch, sentinels }: Master): Instance[] {
  return [...sentinels.values()].filter(
    peer => peer.votedEpoch === failoverEpoch && peer.votedLeader === state.myid,
  )
}

/** Whether enough peers to elect another leader have saved their votes long before we have. */
function lagsBehind(step: Step, master: Master): boolean {
  const since = master.failoverStartTime
  const isFaster = (peer: Instance): boolean =>
    step.now - since > 2 * (peer.lastDownReply - since) + SAVING_MS
  return votersOf(step, master).filter(isFaster).length >= votesNeeded(master)
}

/** A peer has asked about the primary. If that is in an epoch that we do not know, it is about to stand. */
export function noteIntent(step: Step, master: Master, epoch: number): void {
  if (epoch !== step.state.currentEpoch + 1 || epoch === master.intendedEpoch) return
  master.intendedEpoch = epoch
  master.failoverNotBefore = Math.max(master.failoverNotBefore, step.now + SAVING_MS + saveMs(step))
}

/** Whether our own vote is still for ourselves: we may have voted for another candidate in a later epoch. */
function isCandidate(step: Step, master: Master): boolean {
  return (
    !master.isUnlisted && master.leader === step.state.myid && master.leaderEpoch === master.failoverEpoch
  )
}

/** Sends the vote request to every peer that has not received it on its current link. */
export function askForVotes(step: Step, master: Master): void {
  if (isCandidate(step, master)) requestVotes(step, master)
}

function requestVotes(step: Step, master: Master): void {
  for (const peer of master.sentinels.values()) {
    if (peer.voteAskedEpoch === master.failoverEpoch) continue
    if (ask(step, master, peer, step.state.myid)) peer.voteAskedEpoch = master.failoverEpoch
  }
}

type ElectionResult = 'won' | 'lost' | 'stalled' | 'open'

export function electionResult(step: Step, master: Master): ElectionResult {
  const { state, now } = step
  const patience = Math.min(
    CANDIDACY_MS << doublings(master),
    state.periods.electionTimeout,
    master.failoverTimeout,
  )
  // We and the peers may have to finish another save first.
  const late = now - master.failoverStartTime > patience + 3 * saveMs(step)
  const epoch = master.failoverEpoch
  if (!isCandidate(step, master)) return 'lost'
  if (!step.settled && lagsBehind(step, master)) return 'stalled'
  if (!step.settled) return late ? 'lost' : 'open'
  if (master.failoverForced) return 'won'
  let votes = 1
  let undecided = 0
  for (const peer of master.sentinels.values()) {
    if (peer.votedEpoch === epoch && peer.votedLeader === state.myid) votes++
    else if (peer.voteRepliedEpoch !== epoch && peer.command.connected) undecided++
  }
  const needed = votesNeeded(master)
  if (votes >= needed) return 'won'
  if (votes + undecided < needed && now - master.failoverStartTime >= RETRY_MIN_MS) return 'lost'
  return late ? 'lost' : 'open'
}

/** How many times the time limits of an election are doubled because others were lost. */
function doublings(master: Master): number {
  return Math.max(0, Math.min(master.failoverAttempts - 1, DOUBLINGS_MAX))
}

/**
 * How long a candidate that lost waits: a random time that grows with each loss, but does not delay the first
 * attempts by 2 s.
 */
export function retryDelay(step: Step, master: Master): number {
  const took = step.now - master.failoverStartTime
  const spread = Math.min(
    RETRY_MAX_MS << doublings(master),
    Math.max(100 << Math.min(master.failoverAttempts, 4), 4 * took),
  )
  return RETRY_MIN_MS + randomBelow(step.state, spread)
}
