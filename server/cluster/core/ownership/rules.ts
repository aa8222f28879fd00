/**
 * Which rule decides who owns a slot: the registers, or Redis's claims (`claims.ts`) while a member is Redis
 * or Valkey. nodes.conf has the registers only while they decide, so a restart changes
 * nothing.
 */
import { Digest } from '../../bus/packet.ts'
import { ID_LENGTH } from '../../names.ts'
import { setShard } from '../members.ts'
import { changed } from '../saving.ts'
import type { ClusterState, GossipNode } from '../state.ts'
import { lead, mergeLeaders } from './leaders.ts'
import { parseRegisters, registersOf } from './registers.ts'
import { greatest, mergeEntries } from './slots.ts'

/** Whether that node lacks the registers, or has heard one that does. */
function needsClaims({ digest, isFailing }: GossipNode): boolean {
  return digest === Digest.none || (digest === Digest.mixed && !isFailing)
}

/** Before anything else in a header of that node is believed. */
export function hearDigest(state: ClusterState, sender: GossipNode, digest: number): void {
  sender.digest = digest
  if (!state.usesRegisters || !needsClaims(sender)) return
  state.log.notice(`Config epochs decide who owns a slot, because of the node ${sender.title}.`)
  // A node that is down now keeps its entries. What moves from here on must beat them.
  for (const { entry } of state.register.ranges)
    state.currentEpoch = greatest(state.currentEpoch, entry.version)
  state.usesRegisters = false
  state.register.clear()
  for (const node of state.members.values()) node.setTerm(-1n)
  changed(state)
  state.hasNews = true
}

/** After each event. We wait until we have heard every member, or one that has. */
export function adoptRegisters(state: ClusterState): void {
  if (state.usesRegisters) return
  const { myself } = state
  const peers = state.peers()
  const isKnown =
    peers.every(({ claim }) => claim !== null) || peers.some(({ digest }) => (digest ?? 0) >= Digest.least)
  if (!isKnown || peers.some(needsClaims)) return
  state.log.notice('Terms and versions decide who owns a slot: every node has them.')
  state.usesRegisters = state.hasNews = true
  changed(state)
  if (!myself.isPrimary) return
  // Under Redis's rule a failover can leave two primaries with one shard ID. Neither may replace the other.
  const hasTwin = peers.some(node => node.isVoter && node.shardId === myself.shardId)
  if (hasTwin && !state.facts.syncSet.keepsShard) setShard(state, myself, state.random.hex(ID_LENGTH))
  else if (hasTwin && !myself.isVoter) return
  const { manual } = state
  lead(state)
  state.manual = manual
}

/** The extension of a heartbeat. */
export function hearRegisters(state: ClusterState, sender: GossipNode, text: string | undefined): void {
  const isNews = text !== undefined && state.usesRegisters && sender.digest !== registersOf(state).digest
  const registers = isNews ? parseRegisters(text) : null
  if (registers === null) return
  mergeLeaders(state, registers.leaders, sender)
  mergeEntries(state, registers.entries)
}
