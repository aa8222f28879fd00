/**
 * Who leads a shard. A node becomes the leader with a term that is higher than any before it in that shard,
 * and then has all the shard's slots, also those that it has not heard of. The leader that it has replaced
 * follows it, whatever epochs or slots either has got meanwhile.
 */
import { NodeFlag } from '../../cluster-node.ts'
import { assignSlot, follow, makePrimary, setEpoch, setShard, slotsOf } from '../members.ts'
import { changed, claimed } from '../saving.ts'
import { type ClusterState, type GossipNode, NEVER } from '../state.ts'
import { type Leadership, primaryOfShard } from './registers.ts'
import { greatest, route, versionOwnSlots } from './slots.ts'

/** `sender` may have founded another shard without a new term; of others only a later term counts. */
export function mergeLeaders(
  state: ClusterState,
  leaders: readonly Leadership[],
  sender: GossipNode | null,
): void {
  const { myself } = state
  const shards = new Set<string>()
  for (const { shard, id, term } of leaders) {
    const node = state.members.get(id)
    if (node === undefined || node.has(NodeFlag.handshake) || term < node.term) continue
    if (
      term === node.term &&
      (node !== sender || (node.isPrimary && node.termShard === shard && node.shardId === shard))
    )
      continue
    if (node === myself && (shard !== myself.shardId || !recall(state, term))) continue
    makePrimary(state, node)
    setShard(state, node, shard)
    node.setTerm(term)
    setEpoch(state, node, greatest(node.configEpoch, term))
    state.currentEpoch = greatest(state.currentEpoch, term)
    shards.add(shard)
    changed(state)
  }
  if (shards.size > 0)
    route(
      state,
      state.register.ranges.filter(({ entry }) => shards.has(entry.shard)),
    )
}

/** We won an election while our disk failed, and have restarted without it. Returns whether we lead again. */
function recall(state: ClusterState, term: bigint): boolean {
  const { myself } = state
  if (myself.isPrimary) return true
  if (state.facts.syncSet.governs || term <= (primaryOfShard(state, myself.shardId)?.term ?? -1n))
    return false
  state.log.warning('This node has won an election, which was not saved. It is the primary again.')
  state.startingAt = state.now
  state.hasNews = true
  return true
}

/** After each event. A sync set decides by itself who leads, so its leader answers a rival with a term. */
export function obeyLeader(state: ClusterState): void {
  const { myself, facts } = state
  const leader = state.usesRegisters ? primaryOfShard(state, myself.shardId) : null
  if (leader === null || leader === (myself.primary ?? myself)) return
  if (!facts.syncSet.governs) {
    state.log.notice(`Configuration change detected. Reconfiguring myself as a replica of ${leader.title}`)
    follow(state, leader)
  } else if (myself.isPrimary && facts.syncSet.mayTakeEpoch()) {
    myself.configEpoch = ++state.currentEpoch
    lead(state)
  }
}

/** Makes us the primary of our shard, with the epoch that we have taken for that. */
export function replacePrimary(state: ClusterState): void {
  const { myself } = state
  const former = myself.primary!
  makePrimary(state, myself)
  for (const slot of slotsOf(state, former)) if (!state.unclaimed.has(slot)) assignSlot(state, slot, myself)
  state.challengedAt = NEVER
  state.startingAt = null
  lead(state)
  state.promotion = state.saving.claimed
}

/** We are a primary, and begin a term. */
export function lead(state: ClusterState): void {
  const { myself } = state
  state.manual = null
  state.election = null
  claimed(state)
  if (!state.usesRegisters) return
  const rival = primaryOfShard(state, myself.shardId) ?? myself
  myself.setTerm(greatest(myself.configEpoch, myself.term, rival === myself ? 0n : rival.term + 1n))
  state.currentEpoch = greatest(state.currentEpoch, myself.term)
  route(state, state.register.runsOf(slotsOf(state, myself)))
  route(
    state,
    state.register.ranges.filter(({ entry }) => entry.shard === myself.shardId),
  )
  versionOwnSlots(state)
}
