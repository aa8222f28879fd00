/*
 * The failover itself, with Redis's states: wait_start (election), select_slave, send_slaveof_noone,
 * wait_promotion, reconf_slaves.
 *
 * Each state ends with the event that allows it, where Redis waits for its next timer or the next INFO: a
 * ROLE after EXEC on the same link confirms the promotion. If a promotion hangs, it is abandoned after
 * seconds (and another attempt follows), not after failover-timeout.
 */

import { assert } from '../../../shared/bytes/assert.ts'
import { describeSkew } from '../../../shared/health/clocks.ts'
import { isError, type Reply } from '../../../shared/resp/reply.ts'
import type { Step } from '../context.ts'
import { commandName, slaveofTransaction } from '../context.ts'
import { sendHello } from '../hellos/hello.ts'
import { earlyCandidate } from '../monitoring/crash.ts'
import { looksDown } from '../monitoring/detection.ts'
import { openLinks } from '../monitoring/links.ts'
import { queueReconfScript } from '../scripts.ts'
import { clockSkew, hasCurrentInfo, sameAddress, serversOf, votesNeeded } from '../state.ts'
import { electionMs, isMember, leads, rivalLeader } from '../sync-set.ts'
import type { FailoverState, Instance, Master } from '../types.ts'
import {
  announceCandidacy,
  askForVotes,
  electionResult,
  failoverIsDue,
  retryDelay,
  vote,
  withdraw,
} from './election.ts'
import { askToHandOver, endPause, refusalOf, rewriteConfig, settleHandover } from './planned-failover.ts'
import { demotePredecessor, reconfigureReplicas } from './reconf.ts'
import { mayBeReinstated, selectReplica } from './selection.ts'
import { clearFailover, greetAtOnce } from './switch.ts'

/** How long the leader waits for INFO newer than its candidacy, in order to compare current offsets, ms. */
const FRESH_OFFSETS_MS = 150
/** How long the leader waits for the evidence of a crash to be complete again, ms. */
const EVIDENCE_MS = 1000
/** An older refusal does not allow a promotion, ms. */
const REFUSAL_VALID_MS = 250
/** An election that takes longer waits for disks, ms. */
const NOMINATE_MS = 100
const PROMOTION_MAX_MS = 5000
const PROMOTION_RESEND_MS = 1000
/** A Holdfast server reports a change of role itself; others have to be polled. */
const ROLE_POLL_MS = 50
const NO_REPLICA_RETRY_MS = 1000
const NO_REPLICA_RETRY_MAX_MS = 10_000
const CRASH_CODE = 99

/** Starts a failover if one is due, and advances a running one as far as possible. */
export function advanceFailover(step: Step, master: Master): void {
  if (step.state.tilt) return
  if (failoverIsDue(step, master)) startFailover(step, master, false)
  if (master.failoverState === 'wait_start') waitForElection(step, master)
  if (master.failoverState === 'select_slave') select(step, master)
  if (master.failoverState === 'send_slaveof_noone') promote(step, master)
  if (master.failoverState === 'wait_promotion') waitForPromotion(step, master)
  if (master.failoverState === 'reconf_slaves') reconfigureReplicas(step, master)
}

function enter(step: Step, master: Master, state: FailoverState): void {
  master.failoverState = state
  master.failoverStateTime = step.now
}

export function startFailover(step: Step, master: Master, forced: boolean): void {
  const { state } = step
  enter(step, master, 'wait_start')
  master.failoverForced = forced
  master.failoverStartTime = step.now
  master.failoverScheduledAt = 0
  master.foreignVoteSince = 0
  state.currentEpoch++
  master.failoverEpoch = state.currentEpoch
  if (!forced) announceCandidacy(step, master)
  step.persist()
  step.event('warning', '+new-epoch', master, null, String(state.currentEpoch))
  step.event('warning', '+try-failover', master, master.primary)
  vote(step, master, master.failoverEpoch, state.myid)
  for (const replica of master.replicas.values()) requestInfo(step, master, replica)
}

export function requestInfo(step: Step, master: Master, inst: Instance): void {
  if (!step.send(inst, 'info', [[commandName(master, inst, 'INFO')]])) return
  inst.lastInfoSent = step.now
  inst.infoPending = true
  inst.changedAt = 0
}

/** The attempt has ended; the next may start after `wait` ms. */
function abort(step: Step, master: Master, event: string, wait: number): void {
  step.event('warning', event, master, master.primary)
  master.failoverAttempts++
  clearFailover(step, master)
  master.failoverNotBefore = Math.max(master.failoverNotBefore, step.now + wait)
}

function waitForElection(step: Step, master: Master): void {
  if (!master.failoverForced) {
    if (!master.primary.sdown) {
      abort(step, master, '-failover-abort-not-elected', retryDelay(step, master))
      return
    }
    askForVotes(step, master)
  }
  const result = electionResult(step, master)
  if (result === 'open') return nominate(step, master)
  if (result === 'stalled') withdraw(step, master)
  if (result !== 'won') {
    abort(step, master, '-failover-abort-not-elected', retryDelay(step, master))
    return
  }
  assert(step.settled, 'a leader acts only when its own vote is saved')
  step.event('warning', '+elected-leader', master, master.primary)
  if (step.state.crashAfterElection) crash(step)
  enter(step, master, 'select_slave')
  step.event('warning', '+failover-state-select-slave', master, master.primary)
}

/**
 * The members of a sync set hold an election of their own, which is safe whoever begins it. So if ours waits
 * for disks, theirs goes on meanwhile, provided that enough sentinels to elect us see the primary down.
 */
function nominate(step: Step, master: Master): void {
  const { now, state } = step
  if (master.failoverForced || master.successor !== null || now - master.failoverStartTime < NOMINATE_MS)
    return
  const agreeing = 1 + [...master.sentinels.values()].filter(peer => peer.masterDown).length
  const isTaken = (server: Instance): boolean =>
    server !== master.primary && !server.sdown && ['candidate', 'leader'].includes(server.quorum?.state ?? '')
  if (agreeing < votesNeeded(master) || serversOf(master).some(isTaken)) return
  const early = !looksDown(step, master, master.primary)
  const chosen = early ? earlyCandidate(step, master) : selectReplica(state, master, now)
  if (chosen === null || !isMember(master, chosen)) return
  if (step.send(chosen, 'intent', [[commandName(master, chosen, 'SLAVEOF'), 'NO', 'ONE']]))
    master.successor = chosen
}

/** A nominee stays our choice while it is fit, and no other member leads. */
function reviewNominee({ now, state }: Step, master: Master): void {
  const { failoverForced, successor } = master
  if (failoverForced || successor === null) return
  const isBeaten = (rivalLeader(master, now) ?? successor) !== successor
  if (isBeaten || selectReplica(state, master, now, successor) === null) master.successor = null
}

function crash(step: Step): void {
  step.log('warning', 'Sentinel CRASH because of SENTINEL simulate-failure')
  step.guarded({ type: 'exit', code: CRASH_CODE })
}

function select(step: Step, master: Master): void {
  const { state, now } = step
  reviewNominee(step, master)
  const early =
    !master.failoverForced && master.successor === null && !looksDown(step, master, master.primary)
  if (early && !isStillDead(step, master)) return
  if (now - master.failoverStateTime < FRESH_OFFSETS_MS) {
    for (const replica of master.replicas.values()) {
      const stale = replica.infoPending && replica.infoRefresh < master.failoverStartTime
      if (stale && !replica.sdown && replica.priority !== 0) return
    }
  }
  const chosen = early ? earlyCandidate(step, master) : selectReplica(state, master, now, master.successor)
  if (chosen === null && early) {
    if (now - master.failoverStateTime < EVIDENCE_MS) return
    master.primary.crash = null
  }
  if (chosen === null) {
    const wait = Math.min(
      NO_REPLICA_RETRY_MAX_MS,
      NO_REPLICA_RETRY_MS << Math.min(master.failoverAttempts, 4),
    )
    if (mayBeReinstated(state, master)) reinstate(step, master)
    abort(step, master, '-failover-abort-no-good-slave', wait)
    return
  }
  assert(chosen.priority !== 0 || leads(master, chosen, now), 'only a replica with a priority is promoted')
  master.promoted = chosen
  step.event('warning', '+selected-slave', master, chosen)
  const skew = clockSkew(master, chosen)
  if (skew !== 0) step.log('warning', describeSkew(chosen.name, master.name, skew))
  enter(step, master, 'send_slaveof_noone')
  step.event('notice', '+failover-state-send-slaveof-noone', master, chosen)
}

/**
 * The primary crashes, and is restarted while we are being elected. It takes writes again, which a promotion
 * would discard. So we promote only just after it has refused another connection. If it is back, or does not
 * refuse, the failover ends: nothing has been changed yet.
 */
function isStillDead(step: Step, master: Master): boolean {
  const { primary, failoverStateTime } = master
  const { crash } = primary
  if (crash?.proven && step.now - Math.max(crash.refusedAt, failoverStateTime) < EVIDENCE_MS) {
    const recent = crash.refusedAt >= Math.max(failoverStateTime, step.now - REFUSAL_VALID_MS)
    if (recent && primary.command.id === null) return true
    primary.command.retryAt = step.now
    openLinks(step, master, primary)
  } else abort(step, master, '-failover-abort-master-is-back', retryDelay(step, master))
  return false
}

/** Makes our primary a primary again. Redis leaves the set without one until an operator does that. */
function reinstate(step: Step, master: Master): void {
  const { primary } = master
  if (!step.send(primary, 'slaveof', slaveofTransaction(step.state, master, primary, null, 0))) return
  step.event('warning', '+reinstate-master', master, primary)
  requestInfo(step, master, primary)
}

export function promotionPatience(master: Master): number {
  return Math.min(PROMOTION_MAX_MS, master.failoverTimeout) + electionMs(master)
}

function promote(step: Step, master: Master): void {
  const chosen = master.promoted!
  const sent =
    master.handover === 'no'
      ? sendPromotion(step, master, chosen)
      : askToHandOver(step, master, chosen, promotionPatience(master))
  if (sent) {
    enter(step, master, 'wait_promotion')
    step.event('notice', '+failover-state-wait-promotion', master, chosen)
  } else if (step.now - master.failoverStateTime > promotionPatience(master)) {
    abort(step, master, '-failover-abort-slave-timeout', retryDelay(step, master))
  }
}

function sendPromotion(step: Step, master: Master, chosen: Instance): boolean {
  // A new connection may lead to another process.
  if (!hasCurrentInfo(chosen) && !isMember(master, chosen)) return false
  // The leader of a sync set has the role already, and keeps its clients.
  if (!leads(master, chosen, step.now)) {
    const commands = slaveofTransaction(step.state, master, chosen, null, 0)
    // A member may never win, and is told again and again. Its clients can go on in either role.
    const spared = isMember(master, chosen) ? commands.filter(words => words[1] !== 'KILL') : commands
    if (!step.send(chosen, 'promote', spared)) return false
  }
  chosen.reconfSentTime = step.now
  askRole(step, master, chosen)
  return true
}

/** ROLE is the cheapest question, but does not show whether a member of a sync set has the lease. */
export function askRole(step: Step, master: Master, inst: Instance): void {
  if (inst.quorum !== null) requestInfo(step, master, inst)
  else step.send(inst, 'role', [[commandName(master, inst, 'ROLE')]])
  inst.lastInfoSent = step.now
}

function waitForPromotion(step: Step, master: Master): void {
  const { now } = step
  const chosen = master.promoted!
  if (yieldsToLeader(step, master)) return
  if (now - master.failoverStateTime > promotionPatience(master)) {
    chosen.failedPromotions++
    abandonPromotion(step, master)
    return
  }
  const again = master.handover === 'no' && now - chosen.reconfSentTime >= PROMOTION_RESEND_MS
  if (again) sendPromotion(step, master, chosen)
  else if (now - chosen.lastInfoSent >= ROLE_POLL_MS) askRole(step, master, chosen)
}

/**
 * Another process answers at the address of the chosen replica. It may have less data, or priority 0, so the
 * choice is made again. A member of a sync set catches up before it serves.
 */
export function promotedRebooted(step: Step, master: Master, chosen: Instance): void {
  const open = master.failoverState === 'send_slaveof_noone' || master.failoverState === 'wait_promotion'
  if (open && !isMember(master, chosen)) abandonPromotion(step, master)
}

/**
 * An operator has accepted a loss on the server that this member follows. A member that is told to stand
 * would replace that leader, so we look first. Our link to the primary may take a ping period to open.
 */
export function joinedLaterGeneration(step: Step, master: Master, member: Instance): void {
  const { state, now } = step
  const { primary } = master
  if (!primary.sdown || master.failoverForced) return
  if (member === master.promoted && master.failoverState === 'wait_promotion') abandonPromotion(step, master)
  for (const server of serversOf(master)) requestInfo(step, master, server)
  if (sameAddress(state, member.masterHost, member.masterPort, primary.host, primary.port))
    master.failoverNotBefore = Math.max(master.failoverNotBefore, now + 2 * state.periods.ping)
}

function abandonPromotion(step: Step, master: Master): void {
  if (master.handover !== 'no' || master.primaryPaused) endPause(step, master)
  abort(step, master, '-failover-abort-slave-timeout', retryDelay(step, master))
}

/** Whether another member of the sync set has won the servers' election; ours is not asked to stand again. */
function yieldsToLeader(step: Step, master: Master): boolean {
  if (master.failoverForced) return false
  const { primary } = master
  const rival = rivalLeader(master, step.now)
  if (rival !== null && rival !== master.promoted) {
    master.promoted = null
    enter(step, master, 'select_slave')
    return true
  }
  if (primary.sdown || !leads(master, primary, step.now)) return false
  abort(step, master, '-failover-abort-master-is-back', retryDelay(step, master))
  return true
}

/**
 * Handles the reply to EXEC. If the whole transaction was refused (because of an unknown command), the
 * commands are sent without it.
 */
export function receivePromotionReply(step: Step, master: Master, inst: Instance, reply: Reply): void {
  if (master.promoted !== inst || master.failoverState !== 'wait_promotion') return
  if (!isError(reply)) return
  step.log('warning', `${inst.host}:${inst.port} refused the promotion transaction: ${reply.error}`)
  if (reply.error.startsWith('EXECABORT')) {
    step.send(inst, 'slaveof', [[commandName(master, inst, 'SLAVEOF'), 'NO', 'ONE']])
  }
}

/**
 * Handles the primary's reply to the request to hand over. If it refused the whole transaction, nothing has
 * happened, and the replica can still be promoted without it.
 */
export function receiveHandoverReply(step: Step, master: Master, inst: Instance, reply: Reply): void {
  const refusal = refusalOf(reply)
  if (refusal === null || master.handover === 'no' || master.failoverState !== 'wait_promotion') return
  step.log('warning', `${inst.host}:${inst.port} does not hand over: ${refusal.error}`)
  if (refusal === reply && master.handover === 'preferred') {
    master.handover = 'no'
    enter(step, master, 'send_slaveof_noone')
    return
  }
  endPause(step, master)
  abort(step, master, '-failover-abort-master-timeout', retryDelay(step, master))
}

/** A replica reports that it is a primary: if it is the one we are promoting, that state is complete. */
export function confirmPromotion(step: Step, master: Master, inst: Instance): boolean {
  if (master.promoted !== inst || master.failoverState !== 'wait_promotion') return false
  const old = master.primary
  assert(master.failoverEpoch >= master.configEpoch, 'the epoch of a configuration never falls')
  master.configEpoch = master.failoverEpoch
  master.configIsOurs = true
  enter(step, master, 'reconf_slaves')
  // Clients wait, so the other sentinels are told before the save. The epoch was saved with the vote; if this
  // sentinel crashes now, it learns the configuration from them.
  greetAtOnce(master)
  if (!step.state.crashAfterPromotion)
    for (const peer of master.sentinels.values()) sendHello(step, master, peer)
  if (master.handover !== 'no') completePromotion(step, master, inst)
  step.persist()
  step.event('warning', '+promoted-slave', master, inst)
  if (step.state.crashAfterPromotion) crash(step)
  step.event('warning', '+failover-state-reconf-slaves', master, old)
  queueReconfScript(step, master, 'leader', old, inst.host, inst.port)
  if (master.handover === 'no') completePromotion(step, master, inst)
  return true
}

function completePromotion(step: Step, master: Master, inst: Instance): void {
  if (master.handover === 'no') demotePredecessor(step, master, inst)
  else settleHandover(step, master, inst)
  // A member of a sync set was still a replica when the transaction rewrote its file.
  if (inst.quorum !== null && master.handover === 'no') rewriteConfig(step, master, inst)
  if (master.primaryPaused) endPause(step, master)
}
