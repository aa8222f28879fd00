/*
 * Our connections to a peer: when they are opened, abandoned and retried.
 *
 * A lost link is retried at once, and then at growing intervals of at most a second (in Redis: once a
 * second), so that a peer that returns is noticed quickly. A link that is up but silent is replaced: after a
 * partition, TCP itself may take much longer to recover than the partition lasted.
 */

import type { Step } from '../context.ts'
import { commandName } from '../context.ts'
import type { LinkKind } from '../events.ts'
import { TICK_PERIOD_MS } from '../events.ts'
import { peerPassword } from '../state.ts'
import type { Instance, LinkOwner, Master } from '../types.ts'
import { isExpectedBack, noteAttempt, noteConnection, noteLoss } from './crash.ts'
import { pingPeriod } from './detection.ts'

const RETRY_FIRST_MS = 50
const RETRY_MAX_MS = 1000
const CONNECT_TIMEOUT_MIN_MS = 1000
const CONNECT_TIMEOUT_MAX_MS = 3000
/** A silent link is left alone until it is this old. */
const SILENT_LINK_MIN_MS = 3000

export function openLinks(step: Step, master: Master, inst: Instance): void {
  if (inst.command.id === null && step.now >= inst.command.retryAt) open(step, master, inst, 'command')
  if (inst.kind === 'sentinel') return
  if (inst.pubsub.id === null && step.now >= inst.pubsub.retryAt) open(step, master, inst, 'pubsub')
}

function open(step: Step, master: Master, inst: Instance, kind: LinkKind): void {
  const { state, now } = step
  const link = inst[kind]
  link.id = state.nextLink++
  link.connected = false
  link.since = now
  state.links.set(link.id, { master, instance: inst, kind })
  const forSentinel = inst.kind === 'sentinel'
  const pass = forSentinel ? peerPassword(state) : master.authPass
  const user = forSentinel ? state.sentinelUser || null : master.authUser
  step.do({
    type: 'openLink',
    link: link.id,
    kind,
    host: inst.host,
    port: inst.port,
    user,
    pass,
    atServers: forSentinel ? { user: master.authUser, pass: master.authPass } : null,
    clientName: `sentinel-${state.myid.slice(0, 8)}-${kind === 'command' ? 'cmd' : 'pubsub'}`,
    authCommand: commandName(master, inst, 'AUTH'),
    clientCommand: commandName(master, inst, 'CLIENT'),
    timeoutMs: Math.max(CONNECT_TIMEOUT_MIN_MS, Math.min(CONNECT_TIMEOUT_MAX_MS, master.downAfter)),
  })
}

/** Marks the link as connected; returns its owner, or null for a link that we have abandoned. */
export function linkUp(step: Step, id: number, localAddress: string): LinkOwner | null {
  const owner = step.state.links.get(id)
  if (owner === undefined) return null
  const { instance, kind } = owner
  const link = instance[kind]
  link.connected = true
  link.since = step.now
  link.failures = 0
  link.lastActivity = step.now
  instance.refusedSince = 0
  if (kind === 'pubsub') return owner
  if (!instance.isRemote) instance.localAddress = localAddress
  instance.pubsub.retryAt = step.now
  noteConnection(instance)
  return owner
}

/** Records that the link ended by itself, and tries again now or later. Returns its owner, like linkUp. */
export function linkDown(step: Step, id: number, reason: string, refused: boolean): LinkOwner | null {
  const { state, now } = step
  const owner = state.links.get(id)
  if (owner === undefined) return null
  const { master, instance, kind } = owner
  const link = instance[kind]
  // A peer that closes each connection right away must not make us spin.
  const lasted = link.connected && now - link.since >= TICK_PERIOD_MS
  if (kind === 'command' && link.connected) {
    noteLoss(step, master, instance)
    // The time in which a resting sentinel has sent it no PING is no silence.
    if (now - instance.lastPingTime > pingPeriod(step, master) + TICK_PERIOD_MS) instance.actPingTime ||= now
  } else if (kind === 'command') noteAttempt(step, instance, refused)
  if (!link.connected) {
    step.event(
      'debug',
      kind === 'command' ? '-cmd-link-reconnection' : '-pubsub-link-reconnection',
      master,
      instance,
      `#${reason}`,
    )
    if (refused && instance.refusedSince === 0) instance.refusedSince = now
    if (!refused) instance.refusedSince = 0
  }
  forget(step, owner, id)
  const watched = kind === 'command' && isExpectedBack(master, instance, now)
  const wait = Math.min(RETRY_MAX_MS, RETRY_FIRST_MS << Math.min(link.failures, 8))
  link.retryAt = link.failures === 0 || watched ? now : now + wait
  link.failures++
  const undecided = watched && instance.crash?.refusedAt === 0 && link.failures === 2
  if (lasted || undecided) open(step, master, instance, kind)
  return owner
}

/** Removes the state of a link that has ended: its requests will get no reply. */
function forget(step: Step, owner: LinkOwner, id: number): void {
  const { state } = step
  const { instance, kind } = owner
  state.links.delete(id)
  instance[kind].id = null
  instance[kind].connected = false
  if (kind === 'pubsub') return
  for (const [request, entry] of state.requests) if (entry.link === id) state.requests.delete(request)
  instance.pending = 0
  instance.infoPending = false
  instance.askPending = false
  instance.voteAskedEpoch = 0
}

function close(step: Step, owner: LinkOwner, id: number): void {
  step.do({ type: 'closeLink', link: id })
  forget(step, owner, id)
}

/** Closes both links of a peer; the next tick reopens them if the peer still exists. */
export function closeLinks(step: Step, master: Master, inst: Instance): void {
  for (const kind of ['command', 'pubsub'] as const) {
    const id = inst[kind].id
    if (id !== null) close(step, { master, instance: inst, kind }, id)
    inst[kind].retryAt = step.now
    inst[kind].failures = 0
  }
}

/** Replaces links that are up but have been silent for too long. */
export function checkSilence(step: Step, master: Master, inst: Instance): void {
  const { now, state } = step
  const { command, pubsub } = inst
  const patience = Math.min(
    state.periods.minLinkReconnectPeriod,
    Math.max(SILENT_LINK_MIN_MS, master.downAfter),
  )
  if (command.connected && now - command.since > patience && inst.actPingTime !== 0) {
    const silent = now - Math.max(inst.actPingTime, inst.lastPongTime, inst.slowUntil)
    if (silent > Math.max(SILENT_LINK_MIN_MS, master.downAfter / 2)) {
      close(step, { master, instance: inst, kind: 'command' }, command.id!)
    }
  }
  const quiet = now - Math.max(pubsub.lastActivity, pubsub.since, inst.slowUntil)
  if (pubsub.connected && quiet > state.periods.publish * 3) {
    close(step, { master, instance: inst, kind: 'pubsub' }, pubsub.id!)
  }
}
