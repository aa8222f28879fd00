/** From the slot register to the topology: each slot is served by the leader of the shard that owns it. */
import { hasSlot } from '../../bus/packet.ts'
import { assignSlot, follow, moveSlot, slotsOf } from '../members.ts'
import { changed, claimed } from '../saving.ts'
import type { ClusterState, GossipNode } from '../state.ts'
import { leadersOf } from './registers.ts'
import { type EntryRange, isLater, type Run, type SlotEntry, slotsOfRange } from './slot-register.ts'

/** Versions below this come from ADDSLOTS in a new cluster; see `versionOwnSlots`. */
export const FIRST_MOVE = 2n

export function greatest(first: bigint, ...others: bigint[]): bigint {
  return others.reduce((a, b) => (a > b ? a : b), first)
}

/** Takes in the entries that are later than ours, whoever has made them. */
export function mergeEntries(state: ClusterState, ranges: readonly EntryRange[]): void {
  const { register, topology, myself } = state
  const ours = myself.shardId
  const isLeaving = (entry: SlotEntry | null): boolean => entry?.stage === 'accepted' && entry.source === ours
  const changes = register.merge(withoutOutbid(state, ranges))
  if (changes.length === 0) return
  const foreign = changes.filter(({ entry }) => entry.shard !== ours && !isLeaving(entry))
  const lost = foreign.flatMap(change => {
    if (isLeaving(change.before)) return slotsOfRange(change)
    return (myself.primary ?? myself).slotCount === 0
      ? []
      : slotsOfRange(change).filter(slot => topology.isOfOurShard(slot))
  })
  changed(state)
  route(state, changes)
  // SETSLOT NODE gave us the slot before we had heard its latest version. The keys that MIGRATE has brought
  // stay, until the same command at the source gives us the slot again.
  const contested = foreign.filter(
    ({ before, entry }) => before?.shard === ours && before.source === entry.shard && entry.source !== ours,
  )
  for (const slot of myself.isPrimary ? contested.flatMap(slotsOfRange) : [])
    if (state.facts.keysInSlot(slot) > 0) topology.setImporting(slot, topology.owner(slot))
  const moved = lost.find(slot => register.get(slot)!.stage !== 'refused')
  const isUndecided = register.ranges.some(({ entry }) => isLeaving(entry))
  const winner = moved === undefined || isUndecided ? null : topology.owner(moved)
  if (lost.length > 0) giveUp(state, lost, state.options.allowsReplicaMigration ? winner : null)
}

/**
 * A slot moves while Redis's rule holds. We change to the registers before its new owner does, so it has no
 * entry yet. Then an entry from before that time turns up, in our log or from a node that was down. It must
 * not undo the move: until a slot has an entry, its owner's claim counts as one.
 */
function withoutOutbid(state: ClusterState, ranges: readonly EntryRange[]): readonly EntryRange[] {
  const { register, topology, myself } = state
  const claims = new Map<number, GossipNode>()
  for (const gap of register.gaps()) {
    for (const { owner, first, last } of topology.ranges()) {
      for (
        let slot = Math.max(first, gap.first);
        owner !== myself && slot <= Math.min(last, gap.last);
        slot++
      )
        if (!state.unclaimed.has(slot) && (owner.claim === null || hasSlot(owner.claim.slots, slot)))
          claims.set(slot, owner)
    }
  }
  if (claims.size === 0) return ranges
  return ranges.flatMap(({ entry, ...range }) => {
    const isBeaten = (owner?: GossipNode): boolean =>
      owner !== undefined && owner.shardId !== entry.shard && owner.configEpoch > entry.version
    return slotsOfRange(range).flatMap(slot =>
      isBeaten(claims.get(slot)) ? [] : { first: slot, last: slot, entry },
    )
  })
}

/** Enters something of our own for each slot, unless `make` returns null. It is saved before it is sent. */
export function issue(
  state: ClusterState,
  slots: readonly number[],
  make: (before: SlotEntry | null) => SlotEntry | null,
): void {
  if (!state.usesRegisters) return
  const ranges = state.register.runsOf(slots).flatMap(({ first, last, entry: before }) => {
    const entry = make(before)
    return entry !== null && isLater(entry, before) ? [{ first, last, entry }] : []
  })
  if (ranges.length === 0) return
  mergeEntries(state, ranges)
  claimed(state)
}

/** Makes the topology say what the registers say. That undoes what DELSLOTS and SETSLOT have told only us. */
export function route(state: ClusterState, ranges: readonly Run[]): void {
  const { topology, myself } = state
  const leaders = leadersOf(state)
  const { version } = topology
  for (const { first, last, entry } of ranges) {
    if (entry === null) continue
    const named = leaders.get(entry.shard)
    const leader = named === undefined || named.isHearsay ? null : named
    for (let slot = first; slot <= last; slot++) {
      const owner = topology.owner(slot)
      // The registers have just begun to decide, and that shard's leader has not told its term yet.
      if (named === undefined && owner?.shardId === entry.shard) continue
      if (entry.stage !== 'released') moveSlot(state, slot, leader)
      // As in Redis, the others go on sending clients there until the slot has a new owner.
      else if (owner === myself || owner?.shardId === entry.shard)
        moveSlot(state, slot, owner === myself || leader === myself ? null : leader)
    }
  }
  if (topology.version !== version) changed(state)
}

/** An operator gives us these slots. `source` is the shard from which MIGRATE has brought their keys. */
export function takeSlots(state: ClusterState, slots: readonly number[], source = ''): void {
  const { myself } = state
  const { shardId: shard, configEpoch } = myself
  for (const slot of slots) {
    state.topology.setImporting(slot, null)
    assignSlot(state, slot, myself)
  }
  issue(state, slots, before => {
    if (before?.shard === shard && before.stage !== 'released') return null
    const version = before === null ? configEpoch : greatest(before.version + 1n, configEpoch, FIRST_MOVE)
    return { version, stage: 'final', shard, source }
  })
  claimed(state)
}

/** An operator takes these slots from us. */
export function releaseOwn(state: ClusterState, slots: readonly number[]): void {
  const own = slots.filter(slot => state.topology.owner(slot) === state.myself)
  issue(state, own, before => before && { ...before, stage: 'released' })
}

/**
 * Our slots that have no entry get our config epoch as their version, which keeps the order of Redis's rule.
 *
 * A blank node gets ADDSLOTS by mistake and then meets the cluster: its entries have the version 0, and must
 * lose. So ours leave that version as soon as we have an epoch.
 */
export function versionOwnSlots(state: ClusterState): void {
  const { configEpoch, shardId: shard } = state.myself
  issue(state, slotsOf(state, state.myself), before => {
    const isFree = before === null || state.members.size === 1
    if (!isFree && (before.version > 0n || configEpoch === 0n)) return null
    return { version: isFree ? configEpoch : 1n, stage: 'final', shard, source: '' }
  })
}

/** Our shard has lost these slots. If it has none left, it may follow `winner`. */
export function giveUp(state: ClusterState, lost: readonly number[], winner: GossipNode | null): void {
  const { myself, facts, log } = state
  const shard = myself.primary ?? myself
  const isElsewhere = winner?.shardId !== shard.shardId
  const mustStay = facts.syncSet.governs || (isElsewhere && (facts.syncSet.keepsShard || isImporting(state)))
  state.hasNews ||= shard === myself || !state.usesRegisters
  if (shard.slotCount === 0 && winner !== null && !mustStay) {
    log.notice(`Configuration change detected. Reconfiguring myself as a replica of ${winner.title}`)
    follow(state, winner)
  } else {
    if (shard === myself && myself.slotCount === 0) log.notice('This primary has no slots left.')
    state.actions.push({ kind: 'drop', slots: lost })
  }
}

/** Whether we have the only copy of keys in slots that we do not own: a full sync would delete them. */
function isImporting({ topology, facts }: ClusterState): boolean {
  return topology.importing.size > 0 || facts.migrations.isTaking
}
