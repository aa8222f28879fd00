/*
 * Detects failures: SDOWN is our own opinion, ODOWN requires the agreement of a quorum.
 *
 * Redis asks its peers once a second. Here they are asked as soon as SDOWN is reached and then every 150 ms
 * until the quorum is complete; and when a peer asks about a primary that does not respond to us either, we
 * ask that peer in return. PINGs are sent ten times per down-after (at least once a second, as in Redis), so
 * a frozen primary is noticed within 1.1 times down-after. crash.ts notices a dead one sooner.
 */

import { STUCK, STUCK_EVENT } from '../../../shared/replication/hello.ts'
import { isError, type Reply } from '../../../shared/resp/reply.ts'
import type { Step } from '../context.ts'
import { commandName } from '../context.ts'
import { isImpostor } from '../deployment/standing.ts'
import { isPassive } from '../site/role.ts'
import { hasCurrentInfo, serversOf } from '../state.ts'
import { hasLostTheLead } from '../sync-set.ts'
import type { Instance, Master } from '../types.ts'
import { hasCrashed } from './crash.ts'

const STUCK_REQUEST = new RegExp(`^${STUCK}\\d{1,16}:\\d{1,16}$`)

const PING_MIN_MS = 50
/** The interval of questions while waiting for the quorum. */
const ASK_EAGER_MS = 150
/** With this many pending requests we do not ask back, so that a flood cannot displace our PINGs. */
const ASK_BACK_PENDING_MAX = 8
/** A peer's reply "down" is valid for this many ask periods. */
const DOWN_REPLY_VALID_PERIODS = 5
/** The longest that a server can ask us to wait for it, ms. */
const SLOW_WORK_MAX_MS = 30_000

export function pingPeriod(step: Pick<Step, 'state'>, master: Master): number {
  return Math.min(step.state.periods.ping, Math.max(PING_MIN_MS, Math.floor(master.downAfter / 10)))
}

export function sendPing(step: Step, master: Master, inst: Instance): void {
  if (!step.send(inst, 'ping', [[commandName(master, inst, 'PING')]])) return
  inst.lastPingTime = step.now
  if (inst.actPingTime === 0) inst.actPingTime = step.now
}

export function receivePong(step: Step, master: Master, inst: Instance, reply: Reply): void {
  const { now } = step
  const text = typeof reply === 'string' ? reply : isError(reply) ? reply.error : ''
  inst.lastPongTime = now
  if (/^(PONG|LOADING|MASTERDOWN)/.test(text)) {
    inst.lastAvailTime = now
    inst.actPingTime = 0
    inst.scriptKillSent = false
    if (text.startsWith('PONG')) inst.rebootSince = 0
  } else if (text.startsWith('BUSY') && inst.sdown && !inst.scriptKillSent) {
    inst.scriptKillSent = step.send(inst, 'scriptKill', [[commandName(master, inst, 'SCRIPT'), 'KILL']])
  }
}

/** Whether applications cannot publish on that server's channel of hellos. */
export function speaksForItself(inst: Instance): boolean {
  return inst.info.includes('holdfast_version:')
}

/** A server is about to work on a very large value, or waits for members that are busy. */
export function noteSlowWork({ now }: Step, inst: Instance, ms: number): void {
  if (ms > 0 && speaksForItself(inst)) inst.slowUntil = now + Math.min(ms, SLOW_WORK_MAX_MS)
}

/** The watchdog of that process says that it works on a long command: its silence so far does not count. */
export function noteBusy(step: Step, runId: string): void {
  const { now, state } = step
  if (STUCK_REQUEST.test(runId))
    return step.event('verbose', STUCK_EVENT, null, null, runId.slice(STUCK.length))
  for (const master of state.masters.values()) {
    for (const inst of serversOf(master))
      if (runId !== '' && inst.runId === runId) inst.slowUntil = Math.max(inst.slowUntil, now)
  }
}

/** How long the peer has not given an acceptable reply, ms. */
function silence(inst: Instance, now: number): number {
  if (inst.actPingTime !== 0) return now - Math.max(inst.actPingTime, inst.slowUntil)
  return inst.command.connected ? 0 : now - Math.max(inst.lastAvailTime, inst.slowUntil)
}

/** Whether the peer is down by any rule but that of a crash. */
export function looksDown(step: Step, master: Master, inst: Instance): boolean {
  const { now, state } = step
  if (silence(inst, now) > master.downAfter) return true
  if (master.refusedAfter > 0 && inst.refusedSince !== 0 && now - inst.refusedSince > master.refusedAfter)
    return true
  if (inst.kind !== 'master' || isPassive(master)) return false
  if (hasCurrentInfo(inst) && isImpostor(state, master, inst)) return true
  const roleIsWrongFor = inst.roleReported === 'slave' ? now - inst.roleReportedTime : 0
  if (master.rebootBehindSince !== 0 || hasLostTheLead(state, master, now)) return true
  const isStranded = inst.deployment?.isCache && !inst.masterLinkUp
  if (roleIsWrongFor > master.downAfter + (isStranded ? 0 : state.periods.info * 2)) return true
  return inst.rebootSince !== 0 && now - inst.rebootSince > master.masterRebootDownAfterPeriod
}

/** Enters or leaves SDOWN. Returns whether it was entered now. */
export function checkSdown(step: Step, master: Master, inst: Instance): boolean {
  const down = looksDown(step, master, inst) || (inst === master.primary && hasCrashed(step, master))
  if (down === inst.sdown) return false
  inst.sdown = down
  if (down) inst.sdownSince = step.now
  else inst.scriptKillSent = false
  step.event('warning', down ? '+sdown' : '-sdown', master, inst)
  return down
}

export function checkOdown(step: Step, master: Master): void {
  let agreeing = 0
  if (master.primary.sdown) {
    agreeing = 1
    for (const peer of master.sentinels.values()) if (peer.masterDown) agreeing++
  }
  const down = master.primary.sdown && agreeing >= master.quorum
  if (down === master.odown) return
  master.odown = down
  if (down) {
    master.odownSince = step.now
    step.event('warning', '+odown', master, master.primary, `#quorum ${agreeing}/${master.quorum}`)
  } else {
    step.event('warning', '-odown', master, master.primary)
    master.foreignVoteSince = 0
    master.failoverAttempts = 0
    master.failoverScheduledAt = 0
  }
}

export function expireDownReplies(step: Step, master: Master): void {
  const valid = step.state.periods.ask * DOWN_REPLY_VALID_PERIODS
  for (const peer of master.sentinels.values()) {
    if (!peer.masterDown && peer.votedLeader === '?') continue
    if (step.now - peer.lastDownReply <= valid) continue
    peer.masterDown = false
    peer.votedLeader = '?'
  }
}

/**
 * Asks every peer for its opinion of a primary that is SDOWN for us, if the last question is old enough; a
 * candidate asks for votes instead.
 */
export function askPeers(step: Step, master: Master): void {
  if (!master.primary.sdown || master.isUnlisted || master.failoverState === 'wait_start') return
  const period = master.odown ? step.state.periods.ask : Math.min(ASK_EAGER_MS, step.state.periods.ask)
  for (const peer of master.sentinels.values()) {
    const since = step.now - peer.lastAskSent
    if (since >= (peer.askPending ? step.state.periods.ask : period)) ask(step, master, peer, '*')
  }
}

/**
 * A peer asked about a primary that is SDOWN for us, too: it may have just reached the same opinion, so we
 * ask it.
 */
export function askBack(step: Step, master: Master): void {
  if (!master.primary.sdown || master.odown || step.state.tilt) return
  for (const peer of master.sentinels.values()) {
    if (!peer.masterDown && peer.pending < ASK_BACK_PENDING_MAX) ask(step, master, peer, '*')
  }
}

/** candidate: our run ID to ask for the peer's vote, or '*'. */
export function ask(step: Step, master: Master, peer: Instance, candidate: string): boolean {
  // A vote is requested in the candidacy's own epoch, even if a later one has become known meanwhile.
  const epoch = candidate === '*' ? step.state.currentEpoch : master.failoverEpoch
  const command = question(master, epoch, candidate)
  if (!step.send(peer, 'ask', [command], candidate === '*' ? 0 : master.failoverEpoch)) return false
  peer.lastAskSent = step.now
  peer.askPending = true
  return true
}

export function question({ primary }: Master, epoch: number, candidate: string): string[] {
  return ['SENTINEL', 'is-master-down-by-addr', primary.host, String(primary.port), String(epoch), candidate]
}

export function receiveAskReply(step: Step, peer: Instance, reply: Reply, epoch: number): void {
  peer.askPending = false
  if (epoch > 0) peer.voteRepliedEpoch = epoch
  if (!Array.isArray(reply) || reply.length !== 3) return
  const [down, leader, leaderEpoch] = reply
  if (typeof down !== 'number' || typeof leader !== 'string' || typeof leaderEpoch !== 'number') return
  peer.lastDownReply = step.now
  peer.masterDown = down === 1
  if (leader === '*') return
  peer.votedLeader = leader
  peer.votedEpoch = leaderEpoch
}
