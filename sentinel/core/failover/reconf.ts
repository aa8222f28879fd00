/*
 * After the promotion, the other replicas are pointed at the new primary, parallel-syncs at a time. When all
 * are done, or failover-timeout is over, the master's address changes.
 */

import type { Step } from '../context.ts'
import { slaveofTransaction } from '../context.ts'
import { isInOurCare, mayPoint } from '../deployment/standing.ts'
import { sameAddress } from '../state.ts'
import { lacksLease, rivalLeader } from '../sync-set.ts'
import type { Instance, Master } from '../types.ts'
import { clientsHaveMoved } from './planned-failover.ts'
import { switchMaster } from './switch.ts'

/** A replica that has not obeyed is told again after this time, ms. */
const RESEND_MS = 1000

/**
 * Reconfigures the old primary first of all, if we have a link to it. Redis leaves it a primary until 8 s
 * after the end of the failover, and everything its clients write meanwhile is lost. A frozen one finds this
 * command in its socket when it wakes up.
 */
export function demotePredecessor(step: Step, master: Master, promoted: Instance): void {
  pointAt(step, master, master.primary, promoted)
}

/** Tells a server to follow `primary`; returns whether the commands could be sent. */
export function pointAt(step: Step, master: Master, server: Instance, primary: Instance): boolean {
  if (!mayPoint(step.state, master, server, primary)) return false
  const commands = slaveofTransaction(step.state, master, server, primary.host, primary.port)
  if (!step.send(server, 'slaveof', commands)) return false
  server.lastRepairTime = step.now
  return true
}

export function reconfigureReplicas(step: Step, master: Master): void {
  const promoted = master.promoted!
  // The server that we promoted has lost its lease, and the members may have elected another. Pointing them
  // at ours would take them from their leader, so the failover ends here.
  if (lacksLease(promoted) || rivalLeader(master, step.now) !== null) {
    step.event('warning', '+failover-end', master, master.primary)
    switchMaster(step, master, promoted.host, promoted.port)
    return
  }
  if (!clientsHaveMoved(step, master, promoted)) return
  let inProgress = 0
  for (const replica of master.replicas.values()) {
    if (replica.reconf !== 'sent' && replica.reconf !== 'inprog') continue
    if (
      replica.reconf === 'sent' &&
      step.now - replica.reconfSentTime > step.state.periods.slaveReconfTimeout
    ) {
      step.event('notice', '-slave-reconf-sent-timeout', master, replica)
      replica.reconf = 'done'
    } else if (!replica.sdown) inProgress++
  }
  for (const replica of master.replicas.values()) {
    if (inProgress >= master.parallelSyncs) break
    if (replica === promoted || replica.reconf !== 'none' || replica.sdown) continue
    if (sendReconf(step, master, replica, promoted, '+slave-reconf-sent')) inProgress++
  }
  finishWhenDone(step, master, promoted)
}

function sendReconf(
  step: Step,
  master: Master,
  replica: Instance,
  promoted: Instance,
  event: string,
): boolean {
  if (!pointAt(step, master, replica, promoted)) return false
  replica.reconf = 'sent'
  replica.reconfSentTime = step.now
  step.event('notice', event, master, replica)
  return true
}

function finishWhenDone(step: Step, master: Master, promoted: Instance): void {
  const late = step.now - master.failoverStateTime > master.failoverTimeout
  const hurries = late || master.resetAsked
  let open = 0
  for (const replica of master.replicas.values()) {
    if (!isInOurCare(step.state, master, replica)) continue
    if (replica !== promoted && replica.reconf !== 'done' && !replica.sdown) open++
  }
  // If the new primary is already down, it must be monitored as a primary, whatever the state of the
  // replicas.
  if (open > 0 && !hurries && !promoted.sdown) return
  if (open > 0 && late) step.event('warning', '+failover-end-for-timeout', master, master.primary)
  step.event('warning', '+failover-end', master, master.primary)
  if (open > 0 && hurries) {
    for (const replica of master.replicas.values()) {
      if (replica === promoted || replica.reconf !== 'none') continue
      sendReconf(step, master, replica, promoted, '+slave-reconf-sent-be')
    }
  }
  switchMaster(step, master, promoted.host, promoted.port)
}

/** INFO of a replica that is being reconfigured: whether it has changed its primary, and is in sync. */
export function noteReconfProgress(step: Step, master: Master, replica: Instance): void {
  const { promoted } = master
  if (promoted === null) return
  const { masterHost, masterPort } = replica
  const follows = sameAddress(step.state, masterHost, masterPort, promoted.host, promoted.port)
  if (replica.reconf === 'sent' && follows) {
    replica.reconf = 'inprog'
    step.event('notice', '+slave-reconf-inprog', master, replica)
  }
  // It refused the commands while it was loading, or they were lost with a connection or a restart.
  const overdue = replica.reconf !== 'none' && !follows && step.now - replica.lastRepairTime >= RESEND_MS
  if (overdue && !replica.loading) pointAt(step, master, replica, promoted)
  if (replica.reconf === 'inprog' && follows && replica.masterLinkUp) {
    replica.reconf = 'done'
    step.event('notice', '+slave-reconf-done', master, replica)
  }
}
