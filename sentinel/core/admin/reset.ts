/*
 * SENTINEL RESET: forgets what was learned about a master, and learns it again from its primary.
 *
 * This also cancels a failover, unless a replica has already been asked to become the primary. After that
 * point, cancelling would return the sentinels to the old primary, and replicas that were not reconfigured
 * yet would follow it for ever (as in Redis): so here the failover first ends, at once and regardless of
 * parallel-syncs.
 */
import type { Step } from '../context.ts'
import { applyRecord } from '../deployment/roster.ts'
import { clearFailover, forgetOutage } from '../failover/switch.ts'
import { closeLinks } from '../monitoring/links.ts'
import { allInstances, resetInstance } from '../state.ts'
import type { Master } from '../types.ts'

/** The last commands of a failover use links that the reset closes: this is their time to arrive, ms. */
const ORDERS_MS = 100

export function askForReset(step: Step, master: Master): void {
  master.resetAsked = true
  const { failoverState } = master
  if (failoverState === 'wait_promotion' || failoverState === 'reconf_slaves') {
    step.log('notice', `The reset of '${master.name}' waits for the end of its failover`)
  } else {
    reset(step, master)
  }
}

/** Performs a reset that was waiting for the end of a failover. */
export function resetAfterFailover(step: Step, master: Master): void {
  if (!master.resetAsked || master.failoverState !== 'none') return
  if (step.now - master.failoverStateTime >= ORDERS_MS) reset(step, master)
}

function reset(step: Step, master: Master): void {
  master.resetAsked = false
  for (const inst of allInstances(master)) closeLinks(step, master, inst)
  clearFailover(step, master)
  master.replicas.clear()
  master.sentinels.clear()
  master.leader = ''
  forgetOutage(step, master)
  resetInstance(master.primary, 'master', master.name, step.now)
  master.primary.runId = ''
  master.primary.info = ''
  master.primary.infoRefresh = 0
  if (master.primary.isRemote) applyRecord(step, master)
  step.persist()
  step.event('warning', '+reset-master', master, master.primary)
}
