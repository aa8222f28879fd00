/*
 * Whose hellos and candidacies count. If the record lists sentinels, theirs only. Otherwise everybody's whose
 * badge (hello.ts) does not show another deployment: the sentinels of Redis and Valkey have none.
 */
import type { Step } from '../context.ts'
import type { Badge, Hello } from '../hellos/hello.ts'
import { addressKey, hasCurrentInfo, listed, serversOf } from '../state.ts'
import type { Master, SentinelState, Stranger } from '../types.ts'
import { forget } from './roster.ts'
import { entryFor, isOwnPlace, samePlace } from './standing.ts'

/** A sentinel that has been silent for this many periods of hellos is gone. */
const SILENT_PERIODS = 5
const STRANGERS_MAX = 64

function isRecent({ periods }: SentinelState, at: number, now: number): boolean {
  return now - at < SILENT_PERIODS * periods.publish
}

/** What we know of a sentinel whose last hello we have refused. */
export function strangerWith({ state, now }: Step, master: Master, runId: string): Stranger | undefined {
  const stranger = master.strangers.get(runId)
  return stranger && isRecent(state, stranger.heardAt, now) ? stranger : undefined
}

function refuse(step: Step, master: Master, { runId, host, port }: Hello): Stranger {
  const { strangers } = master
  const { since = step.now, isForeign = false } = strangerWith(step, master, runId) ?? {}
  const address = addressKey(host.slice(0, 255).replace(/[^\w.:%-]/g, '?'), port)
  const stranger = { address, since, heardAt: step.now, isForeign }
  strangers.delete(runId)
  strangers.set(runId, stranger)
  if (strangers.size > STRANGERS_MAX) strangers.delete(strangers.keys().next().value!)
  if (persists(step.state, stranger))
    step.warnRarely(
      'stranger',
      `The sentinel at ${address} is ignored: it is no member of the deployment ${master.deploymentId}`,
    )
  return stranger
}

/** A member may be refused for a moment, until both of us have the record that lists it. */
function persists({ periods }: SentinelState, { since, heardAt }: Stranger): boolean {
  return heardAt - since > 1.5 * periods.publish
}

/**
 * Hellos travel in the replicated log, so the sentinels of a copy hear those of the original, and may have
 * their ID. But a sentinel that counts us among its peers greets us on our port.
 */
export function noteBadge(step: Step, master: Master, badge: Badge, isOnPort: boolean): void {
  const { hello, id, generation, listsSentinels } = badge
  const peer = master.sentinels.get(hello.runId)
  const isOpen = listed(master, 'sentinel').length === 0
  const isOtherFounding = generation !== 0 && generation !== (master.record?.generation ?? generation)
  const isOverheard = isOpen && !isOnPort && peer === undefined
  if (id !== master.deploymentId || (isOverheard && (listsSentinels || isOtherFounding))) {
    refuse(step, master, hello).isForeign = true
    if (isOpen && peer !== undefined) forget(step, master, peer)
  } else if (master.strangers.get(hello.runId)?.isForeign) master.strangers.delete(hello.runId)
}

/** Whether a hello may have any effect. Notes its sender if not. */
export function admits(step: Step, master: Master, hello: Hello): boolean {
  const isAdmitted = !strangerWith(step, master, hello.runId)?.isForeign && hasSeat(step, master, hello)
  if (isAdmitted) master.strangers.delete(hello.runId)
  else refuse(step, master, hello)
  return isAdmitted
}

function hasSeat({ state, now }: Step, master: Master, hello: Hello): boolean {
  const entries = listed(master, 'sentinel')
  if (entries.length === 0) return true
  const entry = entryFor(state, entries, hello.runId, hello)
  if (entry === undefined || entry.id === state.myid || isOwnPlace(state, master, hello)) return false
  // A member that has moved does not leave its seat to whoever has its old address.
  const owner = entry.id === hello.runId ? undefined : master.sentinels.get(entry.id ?? '')
  return (
    owner === undefined || samePlace(state, owner, hello) || !isRecent(state, owner.lastHelloReceived, now)
  )
}

export function mayBeElected(step: Step, master: Master, candidate: string): boolean {
  if (strangerWith(step, master, candidate)?.isForeign) return false
  return listed(master, 'sentinel').length === 0 || master.sentinels.has(candidate)
}

function refused(state: SentinelState, { strangers }: Master, now: number, isForeign: boolean): string[] {
  const lasting = [...strangers.values()].filter(
    each => isRecent(state, each.heardAt, now) && persists(state, each),
  )
  return lasting.filter(each => each.isForeign === isForeign).map(({ address }) => address)
}

/** The addresses of the sentinels that we keep refusing only because the record lacks them. */
export function unlistedOf(state: SentinelState, master: Master, now: number): string[] {
  return refused(state, master, now, false)
}

/** The addresses of foreign sentinels that we keep hearing, and of foreign servers in the place of ours. */
export function strangersOf(state: SentinelState, master: Master, now: number): string[] {
  const servers = serversOf(master).filter(each => hasCurrentInfo(each) && each.deployment?.isStranger)
  const intruders = servers.filter(
    each => each === master.primary || listed(master, 'server').some(entry => samePlace(state, entry, each)),
  )
  return [...refused(state, master, now, true), ...intruders.map(({ host, port }) => addressKey(host, port))]
}
