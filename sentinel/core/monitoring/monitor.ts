/*
 * The monitoring part of a tick: links, PING, INFO and hellos to every peer of a master, each with its own
 * period.
 */
import type { Step } from '../context.ts'
import { requestInfo } from '../failover/failover.ts'
import { holdsWrites } from '../failover/planned-failover.ts'
import { sendHello } from '../hellos/hello.ts'
import { allInstances } from '../state.ts'
import { lacksLease, tellDownAfter } from '../sync-set.ts'
import type { Instance, Master } from '../types.ts'
import { awaitsReport } from './crash.ts'
import { pingPeriod, sendPing } from './detection.ts'
import { checkSilence, openLinks } from './links.ts'

/** At rest the primary gets so many PINGs for one to each other peer. */
const RESTING_PINGS = 5
const INFO_EAGER_MS = 1000
/** INFO follows a change that is not urgent after this time: during a handover, clients come first. */
const CHANGED_MS = 100
/** The period of INFO to the replicas while a failover waits for them. */
const INFO_FAILOVER_MS = 200
/**
 * For this long after connecting, a new primary is asked more often, because its replicas arrive one by one.
 */
const NEW_PRIMARY_MS = 15_000

/** @param aheadMs a PING that is due so soon is sent now, because the ticks until then may be left out */
export function watch(step: Step, master: Master, aheadMs = 0): void {
  for (const inst of allInstances(master)) {
    checkSilence(step, master, inst)
    openLinks(step, master, inst)
    if (inst.command.connected) converse(step, master, inst, aheadMs)
  }
}

/** Sends everything that is due; also called when the link has just come up. */
export function converse(step: Step, master: Master, inst: Instance, aheadMs = 0): void {
  const { now, state } = step
  if (inst.kind !== 'sentinel' && now - inst.lastInfoSent >= infoPeriod(step, master, inst)) {
    requestInfo(step, master, inst)
  }
  const starting = inst.crash !== null && inst.actPingTime === 0
  const isDue = starting || now + aheadMs - inst.lastPingTime >= pingPeriod(step, master)
  if (aheadMs > 0 && inst !== master.primary) pingAtRest(step, master, inst, aheadMs)
  else if (isDue) sendPing(step, master, inst)
  const greets = inst.lastHelloSent === 0 || now - inst.lastHelloSent >= state.periods.publish
  if (greets && !inst.isRemote && !holdsWrites(master, inst)) sendHello(step, master, inst)
  tellDownAfter(step, master, inst)
}

/**
 * At rest, only the primary is watched closely. When it misses a PING, the others count as asked at the same
 * time: a peer on its host is then down together with it, and the failover does not wait for that peer.
 */
function pingAtRest(step: Step, master: Master, inst: Instance, aheadMs: number): void {
  const { now, state } = step
  const askedAt = master.primary.actPingTime
  const isMissed = askedAt > inst.lastPingTime && askedAt < now
  const period = Math.min(state.periods.ping, RESTING_PINGS * pingPeriod(step, master))
  if (isMissed) inst.actPingTime ||= askedAt
  if (isMissed || now + aheadMs - inst.lastPingTime >= period) sendPing(step, master, inst)
}

function infoPeriod(step: Step, master: Master, inst: Instance): number {
  const usual = step.state.periods.info
  if (inst.changedAt !== 0 && step.now - inst.changedAt >= CHANGED_MS) return 0
  if (inst.infoRefresh === 0) return Math.min(INFO_EAGER_MS, usual)
  if (inst.kind === 'master') {
    if (lacksLease(inst) || inst.quorum?.state === 'forming') return Math.min(INFO_FAILOVER_MS, usual)
    const eager =
      master.replicas.size === 0 || inst.roleReported !== 'master' || inst.rebootSince !== 0 || inst.loading
    const fresh = step.now - inst.command.since < NEW_PRIMARY_MS
    return eager || fresh ? Math.min(INFO_EAGER_MS, usual) : usual
  }
  if (awaitsReport(master, inst, step.now)) return 0
  // Some clients wait for the end of the failover, and a replica usually continues within milliseconds.
  if (inst.reconf === 'sent' || inst.reconf === 'inprog')
    return Math.min(INFO_FAILOVER_MS, usual, inst.infoPending ? usual : (step.now - inst.reconfSentTime) / 2)
  // A primary has restarted, perhaps without its data. Its replicas find that out within seconds and report
  // it in INFO (reboot.ts), so they are asked more often.
  const returned = step.now - master.primary.command.since < NEW_PRIMARY_MS
  if (returned && !inst.masterLinkUp) return Math.min(INFO_FAILOVER_MS, usual)
  const failing = returned || master.primary.sdown || master.odown || master.failoverState !== 'none'
  const stray = inst.roleReported === 'master' || inst.masterLinkDownMs !== 0 || !inst.masterLinkUp
  return failing || stray ? Math.min(INFO_EAGER_MS, usual) : usual
}
