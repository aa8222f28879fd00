/**
 * Saved before sent. A vote leaves only when it is on disk, and never if the save fails. After we have
 * claimed more (slots, an epoch, the role of a primary), all packets wait for the save, so that a restart
 * cannot take back what the others have heard. Everything else is saved in the background.
 *
 * Departs from Redis, which exits when a save fails: the node goes on, tries again every second, and
 * meanwhile neither votes nor stands for election.
 */
import type { Packet } from '../bus/packet.ts'
import { nodesFile } from './describe.ts'
import type { ClusterState, Link } from './state.ts'

const RETRY_MS = 1000

/** Something that belongs in nodes.conf has changed. */
export function changed(state: ClusterState): void {
  state.saving.latest++
}

/** Like `changed`, where we claim more than before. All nodes are told. */
export function claimed(state: ClusterState): void {
  state.saving.claimed = ++state.saving.latest
  state.hasNews = true
}

/**
 * Writes wait meanwhile: nobody has heard of our promotion, so a restart or another election would undo it,
 * and them. A sync set has saved its own.
 */
export function isSavingPromotion({ facts, myself, promotion, saving }: ClusterState): boolean {
  return promotion > saving.settled && myself.isPrimary && !facts.syncSet.governs
}

/** How long a save takes here, and so probably on the other nodes; ms. */
export function saveMs({ now, saving }: ClusterState): number {
  return Math.max(saving.tookMs, saving.writing === null ? 0 : now - saving.beganAt)
}

/** Does nothing without an open link. */
export function send(state: ClusterState, link: Link | null, packet: Packet): void {
  if (link === null || !link.isOpen) return
  const { saving } = state
  const change = packet.type === 'auth-ack' ? saving.latest : saving.claimed
  if (change > saving.settled) saving.held.push({ change, link, packet })
  else state.actions.push({ kind: 'send', link, packet })
}

/** At the end of a step. One save runs at a time, and takes all changes so far. */
export function saveIfNeeded(state: ClusterState): void {
  const { saving } = state
  const isDue = saving.latest > saving.settled || (saving.retryAt !== null && state.now >= saving.retryAt)
  if (!isDue || saving.writing !== null) return
  saving.writing = saving.latest
  saving.beganAt = state.now
  state.actions.push({ kind: 'save', file: nodesFile(state) })
}

/** `failure` is null, or the system's reason. */
export function saved(state: ClusterState, failure: string | null): void {
  const { saving, log } = state
  if (failure !== null && saving.retryAt === null) {
    log.warning(
      `Could not save the cluster config file: ${failure}. Until that succeeds, this node neither votes ` +
        'nor stands for election.',
    )
  } else if (failure === null && saving.retryAt !== null)
    log.notice('The cluster config file is saved again.')
  saving.settled = saving.writing!
  saving.writing = null
  saving.tookMs = state.now - saving.beganAt
  saving.retryAt = failure === null ? null : state.now + RETRY_MS
  for (const { change, link, packet } of saving.held) {
    const isUnsavedVote = failure !== null && packet.type === 'auth-ack'
    if (change <= saving.settled && link.isOpen && !isUnsavedVote)
      state.actions.push({ kind: 'send', link, packet })
  }
  saving.held = saving.held.filter(({ change, link }) => change > saving.settled && link.isOpen)
}
