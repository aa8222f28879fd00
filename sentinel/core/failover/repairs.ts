/*
 * Repairs servers whose role does not match the configuration: a replica that reports to be a primary
 * (usually the old primary, back again) becomes a replica again, and a replica of another server is pointed
 * at our primary.
 *
 * The danger is that our own configuration is outdated: the "rogue" may be the new primary, and we have not
 * heard of it yet. Redis waits 8 s or failover-timeout, hoping that a hello would have arrived by then. Here
 * we look for proof first: if, since the mismatch was seen, a majority of all sentinels (including us) has
 * named our configuration in a hello and knows of no later epoch, then no sentinel can have been elected to
 * change it, and the repair follows at once. Without that proof, Redis's delays apply.
 *
 * The proof does not cover a process that was our replica and became a primary without a restart: it was
 * promoted, perhaps by a redis-sentinel with SENTINEL FAILOVER, which takes a later epoch without a vote and
 * announces it with its next hello, up to 2 s later. In that case, too, Redis's delay applies.
 */

import type { Step } from '../context.ts'
import { isInOurCare } from '../deployment/standing.ts'
import { hasCurrentInfo, majorityOf, sameAddress, sentinelCount } from '../state.ts'
import { lacksLease, leads } from '../sync-set.ts'
import type { Instance, Master } from '../types.ts'
import { requestInfo } from './failover.ts'
import { pointAt } from './reconf.ts'

const REPAIR_INTERVAL_MS = 1000
/** A hello that arrives this soon after the mismatch may have been sent before it. */
const HELLO_DELAY_MS = 300
/** Within this time, our own failover may demote the primary that it replaced at once. */
const OWN_DEMOTION_MS = 2000
/** An older INFO is no reason to act: the repair waits for the next one. */
const INFO_AGE_MAX_MS = 3000
/** The time that the leader of a failover is given to reconfigure a replica. */
const LEADER_MS = 3000
/** Redis: four hello periods. */
const ROGUE_PERIODS = 4

export function repairReplicas(step: Step, master: Master): void {
  if (step.now < step.state.cautiousUntil) return
  if (master.failoverState !== 'none' || master.replicas.size === 0 || !primaryLooksSane(step, master)) return
  for (const replica of master.replicas.values()) {
    if (replica.sdown || !hasCurrentInfo(replica) || step.now - replica.infoRefresh > INFO_AGE_MAX_MS)
      continue
    if (step.now - replica.lastRepairTime < REPAIR_INTERVAL_MS || leads(master, replica, step.now)) continue
    // Our primary under another address must not be told to follow itself.
    if (replica.runId !== '' && replica.runId === master.primary.runId) continue
    if (replica.roleReported === 'master') repairRogue(step, master, replica)
    else repairStray(step, master, replica)
  }
}

function primaryLooksSane(step: Step, master: Master): boolean {
  const { primary } = master
  if (primary.sdown || master.odown || primary.roleReported !== 'master' || lacksLease(primary)) return false
  return hasCurrentInfo(primary) && step.now - primary.infoRefresh < step.state.periods.info * 2
}

function repairRogue(step: Step, master: Master, replica: Instance): void {
  const { now, state } = step
  const wait = state.periods.publish * ROGUE_PERIODS
  const ownDemotion = replica.demotedAt !== 0 && now - replica.demotedAt < OWN_DEMOTION_MS
  const waited = now - replica.roleReportedTime > wait && now - replica.sdownSince > wait
  const promotedByAnother = replica.runId !== '' && replica.replicaRunId === replica.runId
  const prompt =
    !promotedByAnother && (ownDemotion || majorityConfirms(step, master, replica.roleReportedTime))
  if (!waited && !prompt) return
  if (follow(step, master, replica)) step.event('notice', '+convert-to-slave', master, replica)
}

function repairStray(step: Step, master: Master, replica: Instance): void {
  if (replica.masterHost === '' || followsPrimary(step, master, replica)) return
  const wait = master.failoverTimeout
  const strayFor = replica.infoRefresh - replica.confChangeTime
  const waited = strayFor > wait && step.now - replica.sdownSince > wait
  // The leader of a failover points the replicas at the new primary a few at a time, so that not all sync at
  // once. To the other sentinels those that wait look misconfigured, and repairing them would defeat
  // parallel-syncs. So the others step in only if the leader may have died, and the limit allows it.
  const mayAct =
    master.configIsOurs || (strayFor > LEADER_MS && unsynced(step, master) <= master.parallelSyncs)
  const proven = mayAct && majorityConfirms(step, master, replica.confChangeTime)
  if (!waited && !proven) return
  if (follow(step, master, replica)) step.event('notice', '+fix-slave-config', master, replica)
}

function followsPrimary({ state }: Step, { primary }: Master, replica: Instance): boolean {
  return sameAddress(state, replica.masterHost, replica.masterPort, primary.host, primary.port)
}

/** The number of reachable replicas that are syncing with our primary, or have yet to. */
function unsynced(step: Step, master: Master): number {
  const reachable = [...master.replicas.values()].filter(
    replica => !replica.sdown && isInOurCare(step.state, master, replica),
  )
  return reachable.filter(replica => !replica.masterLinkUp || !followsPrimary(step, master, replica)).length
}

function follow(step: Step, master: Master, replica: Instance): boolean {
  if (!pointAt(step, master, replica, master.primary)) return false
  requestInfo(step, master, replica)
  return true
}

/** Whether since then a majority of all sentinels has named our configuration and knows of no later epoch. */
function majorityConfirms(step: Step, master: Master, since: number): boolean {
  if (step.state.currentEpoch > master.configEpoch) return false
  const { host, port } = master.primary
  let confirming = 1
  for (const peer of master.sentinels.values()) {
    if (peer.lastHelloReceived <= since + HELLO_DELAY_MS || peer.helloEpoch > master.configEpoch) continue
    if (sameAddress(step.state, peer.helloMasterHost, peer.helloMasterPort, host, port)) confirming++
  }
  return confirming >= majorityOf(sentinelCount(master))
}
