/**
 * The core of a cluster node: `step(state, event, now) -> actions`. It touches nothing but its state, and
 * reads the server only through `Facts`.
 *
 * The role is not an action. After each step the server makes its replication follow `myself.primary`.
 */
import type { Packet } from '../bus/packet.ts'
import { NodeFlag } from '../cluster-node.ts'
import { advise } from './advice.ts'
import { detectFailures, pingPeers } from './detection.ts'
import { standForElection } from './election.ts'
import { updateHealth } from './health.ts'
import { checkInvariants } from './invariants.ts'
import { checkLease } from './lease.ts'
import { closed, handshakeMs, keepLinks, opened, repeatMeetings } from './links.ts'
import { advanceManualFailover } from './manual-failover.ts'
import { removeMember } from './members.ts'
import { redirectOpenSlots } from './open-slots.ts'
import type { Options } from './options.ts'
import { obeyLeader } from './ownership/leaders.ts'
import { adoptRegisters } from './ownership/rules.ts'
import { tell } from './packets.ts'
import { receive } from './receive.ts'
import { migrateIfNeeded } from './replica-migration.ts'
import { carryOut, type Request } from './requests.ts'
import { changed, saved, saveIfNeeded } from './saving.ts'
import type { Action, ClusterState, Link } from './state.ts'
import { applyStrays, findStrays } from './strays.ts'

export const TICK_MS = 100
/** A longer time between two ticks means that this process has not run. */
const STALL_MS = 500

export type Event =
  | { readonly kind: 'tick' }
  | { readonly kind: 'request'; readonly request: Request }
  /** One of the facts has changed. */
  | { readonly kind: 'review' }
  | { readonly kind: 'configured'; readonly options: Options }
  | { readonly kind: 'accepted' | 'opened'; readonly link: Link }
  | { readonly kind: 'packet'; readonly link: Link; readonly packet: Packet }
  | { readonly kind: 'closed'; readonly link: Link; readonly wasRefused: boolean }
  | { readonly kind: 'saved'; readonly failure: string | null }

export function step(state: ClusterState, event: Event, now: number): Action[] {
  advanceTo(state, now)
  if (state.myself.isPrimary || state.facts.isLinked()) state.hasForeignData = false
  handle(state, event)
  adoptRegisters(state)
  obeyLeader(state)
  redirectOpenSlots(state)
  detectFailures(state)
  applyStrays(state)
  advanceManualFailover(state)
  standForElection(state)
  updateHealth(state)
  checkLease(state)
  if (state.hasNews) tell(state, state.peers())
  state.hasNews = false
  saveIfNeeded(state)
  checkInvariants(state)
  return state.actions.splice(0)
}

/**
 * Time in which we did not run does not count against the others: their answers may be waiting to be read.
 */
export function advanceTo(state: ClusterState, now: number): void {
  const stalled = now - state.now
  state.now = now
  if (stalled <= STALL_MS) return
  for (const node of state.members.values()) {
    if (node.pingSent !== null) node.pingSent += stalled
    node.dataReceived += stalled
  }
}

function handle(state: ClusterState, event: Event): void {
  switch (event.kind) {
    case 'tick':
      return tick(state)
    case 'request':
      return carryOut(state, event.request)
    case 'configured':
      return configure(state, event.options)
    case 'accepted':
      state.links.add(event.link)
      return
    case 'opened':
      return opened(state, event.link)
    case 'packet':
      receive(state, event.link, event.packet)
      return
    case 'closed':
      return closed(state, event.link, event.wasRefused)
    case 'saved':
      return saved(state, event.failure)
  }
}

function tick(state: ClusterState): void {
  const { now } = state
  state.ticks++
  for (const [id, until] of state.banned) if (now >= until) state.banned.delete(id)
  for (const node of state.members.values()) {
    if (!node.has(NodeFlag.handshake)) continue
    if (now - node.createdAt <= handshakeMs(state)) continue
    state.log.warning(`No node has answered on the cluster bus at ${node.ip}:${node.busPort}.`)
    removeMember(state, node)
  }
  keepLinks(state)
  repeatMeetings(state)
  pingPeers(state)
  migrateIfNeeded(state)
  findStrays(state)
  advise(state)
}

/** Takes over what we announce of ourselves. */
export function configure(state: ClusterState, options: Options): void {
  const { myself } = state
  const wasAnnounced = state.options.announced.ip !== ''
  const own = {
    ...options.announced,
    ip: options.announced.ip || (wasAnnounced ? '' : myself.ip),
    flags: (myself.flags & ~NodeFlag.noFailover) | (options.noFailover ? NodeFlag.noFailover : 0),
  }
  state.options = options
  if (Object.entries(own).every(([name, value]) => myself[name as keyof typeof own] === value)) return
  Object.assign(myself, own)
  changed(state)
  state.hasNews = true
}
