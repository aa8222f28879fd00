/* The sentinel as a function: takes an event and a time, returns actions, and changes the state in place. */

import type { Reply } from '../../shared/resp/reply.ts'
import { runCommand } from './admin/commands.ts'
import { resetAfterFailover } from './admin/reset.ts'
import { advise } from './advice.ts'
import { Step } from './context.ts'
import { applyRecord, reviewRoster } from './deployment/roster.ts'
import type { Action, Event, LinkId, RequestId } from './events.ts'
import {
  advanceFailover,
  receiveHandoverReply,
  receivePromotionReply,
  requestInfo,
} from './failover/failover.ts'
import { followLeader } from './failover/follow-leader.ts'
import { rewriteConfig } from './failover/planned-failover.ts'
import { repairReplicas } from './failover/repairs.ts'
import { demoteReturned, holdReturned } from './failover/return.ts'
import { followPeersAgain } from './hellos/configuration.ts'
import { hearOnPort, hearOnServer } from './hellos/hearing.ts'
import { awaitsReport, hasCrashed } from './monitoring/crash.ts'
import {
  askPeers,
  checkOdown,
  checkSdown,
  expireDownReplies,
  receiveAskReply,
  receivePong,
} from './monitoring/detection.ts'
import { receiveInfo, receiveRole, roleChanged } from './monitoring/info.ts'
import { linkDown, linkUp } from './monitoring/links.ts'
import { converse, watch } from './monitoring/monitor.ts'
import { checkReboot } from './monitoring/reboot.ts'
import { checkTime, startTime } from './monitoring/tilt.ts'
import { askAgain, saved, saveFailed } from './saving.ts'
import { runScripts, scriptExited, scriptStarted } from './scripts.ts'
import { followActiveSite } from './site/review.ts'
import { isPassive } from './site/role.ts'
import { allInstances } from './state.ts'
import type { Master, SentinelState } from './types.ts'

/** now: monotonic ms, never less than before. The actions must be performed in order. */
export function step(state: SentinelState, event: Event, now: number): Action[] {
  const here = new Step(state, now)
  dispatch(here, event)
  return here.actions
}

function dispatch(step: Step, event: Event): void {
  switch (event.type) {
    case 'started':
      start(step)
      break
    case 'tick':
      tick(step, event.skippedMs ?? 0)
      break
    case 'linkUp':
      becameConnected(step, event.link, event.localAddress)
      break
    case 'linkDown':
      becameDisconnected(step, event.link, event.reason, event.refused)
      break
    case 'reply':
      receiveReply(step, event.request, event.reply)
      break
    case 'hello':
      if (event.link === null)
        hearOnPort(step, event.text, event.anonymous === true, event.ofStranger === true)
      else hearOnServer(step, event.link, event.text)
      break
    case 'command':
      runCommand(step, event.client, event.name, event.args)
      break
    case 'persisted':
      saved(step, event.token)
      goOn(step)
      break
    case 'persistFailed':
      saveFailed(step, event.token, event.reason)
      goOn(step)
      break
    case 'scriptStarted':
      scriptStarted(step, event.job, event.pid)
      break
    case 'scriptExited':
      scriptExited(step, event.job, event.exitCode, event.signal)
      break
  }
}

function start(step: Step): void {
  startTime(step)
  step.state.saving.startedAt = step.now
  step.log('notice', `Sentinel ID is ${step.state.myid}`)
  step.persist()
  for (const master of step.state.masters.values()) {
    step.event('warning', '+monitor', master, master.primary, `quorum ${master.quorum}`)
    applyRecord(step, master)
    if (isPassive(master)) followActiveSite(step, master)
    watch(step, master)
  }
}

function becameConnected(step: Step, link: LinkId, localAddress: string): void {
  const owner = linkUp(step, link, localAddress)
  if (owner === null) return
  const { master, instance } = owner
  if (owner.kind === 'pubsub') {
    // We may have missed the challenges that our first hello caused.
    if (master.sentinels.size === 0) instance.lastHelloSent = 0
    // We may also have missed a change of its state.
    if (instance.quorum !== null || instance.deployment !== null || instance.isRemote)
      roleChanged(step, master, instance)
    return
  }
  holdReturned(step, master, instance)
  if (instance.kind !== 'sentinel') requestInfo(step, master, instance)
  instance.lastPingTime = 0
  instance.lastHelloSent = 0
  converse(step, master, instance)
  if (instance.crash !== null) reconsider(step, master)
  advanceFailover(step, master)
}

function becameDisconnected(step: Step, link: LinkId, reason: string, refused: boolean): void {
  const owner = linkDown(step, link, reason, refused)
  if (owner === null || owner.kind !== 'command' || owner.instance.crash === null) return
  const { master } = owner
  for (const replica of master.replicas.values()) {
    if (awaitsReport(master, replica, step.now)) requestInfo(step, master, replica)
  }
  reconsider(step, master)
}

/** The evidence of a crash may have changed. Silence is judged only in ticks, which notice our own stalls. */
function reconsider(step: Step, master: Master): void {
  if (step.state.tilt || master.primary.crash === null) return
  if (master.primary.sdown || hasCrashed(step, master)) checkSdown(step, master, master.primary)
  judge(step, master)
}

function tick(step: Step, skippedMs: number): void {
  const { state } = step
  checkTime(step, skippedMs)
  for (const master of state.masters.values()) {
    resetAfterFailover(step, master)
    reviewRoster(step, master)
    watch(step, master, skippedMs)
    if (!state.tilt) act(step, master)
  }
  runScripts(step)
  askAgain(step)
}

/** Performs the actions that were waiting for the disk. */
function goOn(step: Step): void {
  for (const master of step.state.masters.values()) {
    if (master.failoverState !== 'none') advanceFailover(step, master)
  }
}

function act(step: Step, master: Master): void {
  expireDownReplies(step, master)
  if (!isPassive(master)) checkReboot(step, master)
  for (const inst of allInstances(master)) {
    const fell = checkSdown(step, master, inst)
    // Their offsets will be needed in a moment.
    if (fell && inst === master.primary) {
      for (const replica of master.replicas.values()) requestInfo(step, master, replica)
    }
  }
  if (isPassive(master)) return followActiveSite(step, master)
  judge(step, master)
  followLeader(step, master)
  repairReplicas(step, master)
  advise(step, master)
}

/** Draws the consequences of any news about the primary at once, not at the next tick. */
function judge(step: Step, master: Master): void {
  if (step.state.tilt || isPassive(master)) return
  checkOdown(step, master)
  advanceFailover(step, master)
  askPeers(step, master)
}

function receiveReply(step: Step, id: RequestId, reply: Reply): void {
  const { state } = step
  const request = state.requests.get(id)
  if (request === undefined) return
  state.requests.delete(id)
  const owner = state.links.get(request.link)
  if (owner === undefined) return
  const { master, instance } = owner
  instance.pending--
  switch (request.kind) {
    case 'ping':
      receivePong(step, master, instance, reply)
      if (instance.sdown && !state.tilt) checkSdown(step, master, instance)
      demoteReturned(step, master, instance, reply)
      break
    case 'info':
      receiveInfo(step, master, instance, reply, request.sentAt)
      followPeersAgain(step, master)
      reconsider(step, master)
      break
    case 'role':
      receiveRole(step, master, instance, reply)
      break
    case 'promote':
      receivePromotionReply(step, master, instance, reply)
      break
    case 'handover':
      receiveHandoverReply(step, master, instance, reply)
      break
    case 'dismissal':
      rewriteConfig(step, master, instance)
      break
    case 'ask':
      receiveAskReply(step, instance, reply, request.epoch)
      judge(step, master)
      break
    default:
  }
  if (master.failoverState !== 'none') advanceFailover(step, master)
}
