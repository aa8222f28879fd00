/*
 * Changes the primary of a master, after our own failover or because of a hello.
 *
 * Redis discards all instances and creates new ones; here the remaining peers keep their links and their
 * state, so the first PING to the new primary need not wait for a connection.
 */
import type { Step } from '../context.ts'
import { closeLinks } from '../monitoring/links.ts'
import { forgetReboot } from '../monitoring/reboot.ts'
import { addressKey, announced, createInstance, findReplica, resetInstance, sameAddress } from '../state.ts'
import type { Instance, Master } from '../types.ts'

/** Ends our failover, successful or not, without an event. */
export function clearFailover(step: Step, master: Master): void {
  master.failoverState = 'none'
  master.failoverStateTime = step.now
  master.failoverForced = false
  master.handover = 'no'
  master.successor = null
  master.failoverScheduledAt = 0
  master.promoted = null
  master.primaryPaused = false
  for (const replica of master.replicas.values()) replica.reconf = 'none'
}

/** Resets the state of an outage, so that it does not affect the next one. */
export function forgetOutage(step: Step, master: Master): void {
  master.odown = false
  master.failoverNotBefore = step.now
  master.failoverAttempts = 0
  master.foreignVoteSince = 0
  forgetReboot(master)
  for (const replica of master.replicas.values()) replica.failedPromotions = 0
  for (const peer of master.sentinels.values()) peer.masterDown = false
}

/**
 * Makes host:port the primary and the old primary one of its replicas. Emits +switch-master, and +slave for
 * each replica, and persists. The caller must have set configEpoch.
 */
export function switchMaster(step: Step, master: Master, host: string, port: number): void {
  announceSwitch(step, master, master.primary, host, port)
  replacePrimary(step, master, host, port)
  step.persist()
  for (const replica of master.replicas.values()) step.event('notice', '+slave', master, replica)
}

export function announceSwitch(step: Step, master: Master, old: Instance, host: string, port: number): void {
  const { state } = step
  const text = `${master.name} ${announced(state, old.host)} ${old.port} ${announced(state, host)} ${port}`
  step.event('warning', '+switch-master', master, null, text)
}

/** The change of the state alone. */
export function replacePrimary(step: Step, master: Master, host: string, port: number): void {
  const { state } = step
  const old = master.primary
  const ours = master.configIsOurs
  clearFailover(step, master)
  const known = findReplica(state, master, host, port)
  if (known !== undefined) master.replicas.delete(known.name)
  master.primary = known ?? createInstance('master', master.name, host, port, step.now)
  if (known !== undefined) {
    resetInstance(known, 'master', master.name, step.now)
    // Its reports as a replica do not describe it as a primary: ask at once.
    known.infoRefresh = 0
    known.lastInfoSent = 0
  }
  if (!old.isRemote && !sameAddress(state, old.host, old.port, host, port)) {
    const oldKey = addressKey(old.host, old.port)
    // It may have become a replica during the failover, and be promoted by another before its next INFO.
    const replicaRunId = old.roleReported === 'slave' ? old.replicaRunId : ''
    resetInstance(old, 'slave', oldKey, step.now)
    old.replicaRunId = replicaRunId
    if (ours) old.demotedAt = step.now
    master.replicas.set(oldKey, old)
  } else {
    closeLinks(step, master, old)
  }
  forgetOutage(step, master)
  // The leader may still be reconfiguring the replicas, parallel-syncs at a time; repairs wait for it.
  for (const replica of master.replicas.values()) replica.confChangeTime = step.now
  greetAtOnce(master)
}

/** Sends a hello to all peers with the next tick. */
export function greetAtOnce(master: Master): void {
  master.primary.lastHelloSent = 0
  for (const replica of master.replicas.values()) replica.lastHelloSent = 0
  for (const peer of master.sentinels.values()) peer.lastHelloSent = 0
}

/** Adds a replica that was not known, from INFO or the configuration file. */
export function addReplica(step: Step, master: Master, host: string, port: number): Instance {
  const name = addressKey(host, port)
  const replica = createInstance('slave', name, host, port, step.now)
  master.replicas.set(name, replica)
  return replica
}
