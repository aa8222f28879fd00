/**
 * The sync set: the servers of which a majority must have a write, and elects the primary. It is Raft's
 * configuration, but is not in the log: each heartbeat carries the leader's version, and each member saves
 * it.
 *
 * A set changes in three ways. A new *version* adds or removes a member, or changes the mode. A new *epoch*
 * has a new leader. A new *generation* is another set, with another ID, that replaces this one without its
 * consent.
 */
import {
  address,
  count,
  flag,
  type Infer,
  id,
  listOf,
  oneOf,
  optional,
  record,
  where,
  word,
} from '../../shared/replication/schema.ts'
import { shardRecord } from '../cluster/core/ownership/shard-schema.ts'
import { QUORUM_MODES } from '../config/settings.ts'
import type { Address } from '../peers/address.ts'

/** Further replicas follow without counting. */
export const MEMBERS_MAX = 9

export const member = record({
  ...address.fields,
  /** Belongs to a server's state file, so one that has lost its disk has a new ID. */
  id,
  /** In a set: the zone that the server has last told the leader, if any. */
  zone: optional(word),
})
export interface Member extends Infer<typeof member> {}

export const syncSet = record({
  /** Random, and the same in all versions. */
  id,
  /**
   * The ID of the first generation. Sets of different origins ignore each other, because an address may pass
   * to a server of another deployment.
   */
  origin: id,
  /**
   * Rises when a set replaces another: after an accepted loss or a recovery, or when the mode is on again.
   */
  generation: count,
  /** The epoch and the ID of the leader that made this version. */
  epoch: count,
  leader: id,
  version: count,
  /** `no`: the set was dissolved, and is kept to tell members that have not heard of it. */
  mode: oneOf(QUORUM_MODES),
  /** Release 0.7 reads no set without this field. */
  founding: oneOf([false]),
  /** It will be dissolved as soon as a majority knows that, so that no election can go on with it. */
  ending: flag,
  leaseMs: count,
  /** It was founded by a release that has core/recovery.ts, so `quorum-after-power-loss auto` goes on. */
  autoRecovery: optional(flag),
  /** After a recovery: writes from this time on may be missing. Unix seconds, or 0 if that is unknown. */
  lostSince: optional(count),
  members: where(listOf(member), list => list.length > 0 && list.length <= MEMBERS_MAX),
  shard: optional(shardRecord),
})
export interface SyncSet extends Infer<typeof syncSet> {}

/** Whether the set decides who is the primary. */
export function governs(set: SyncSet | null): set is SyncSet {
  return set !== null && set.mode !== 'no'
}

export function isMember({ members }: SyncSet, id: string): boolean {
  return members.some(member => member.id === id)
}

export function majority({ members }: SyncSet): number {
  return (members.length >> 1) + 1
}

/** Whether a majority of the members pass a test. */
export function mostMembers(set: SyncSet, passes: (id: string) => boolean): boolean {
  return set.members.filter(({ id }) => passes(id)).length >= majority(set)
}

/**
 * Whether every majority spans two zones. A zone that loses its power then leaves a copy of each committed
 * write, and a majority that is intact.
 */
export function spansZones(set: SyncSet): boolean {
  const { members } = set
  return members.every(
    ({ zone }) => zone && members.filter(each => each.zone === zone).length < majority(set),
  )
}

/** Each write asks for this. */
const spanning = new WeakMap<SyncSet, boolean>()

/** Whether a write counts only where it is synced. */
export function needsSync(set: SyncSet): boolean {
  return set.mode === 'fsync' || (set.mode === 'durable' && !spanning.getOrInsertComputed(set, spansZones))
}

const descending = new Float64Array(MEMBERS_MAX)

/** The greatest value that a majority of the members have reached. Allocates nothing: each turn asks. */
export function reachedByMajority(set: SyncSet, reached: (id: string) => number): number {
  const { members } = set
  for (let i = 0; i < members.length; i++) {
    const value = reached(members[i]!.id)
    let at = i
    for (; at > 0 && descending[at - 1]! < value; at--) descending[at] = descending[at - 1]!
    descending[at] = value
  }
  return descending[majority(set) - 1]!
}

/** Whether `a` replaces `b`. Nothing replaces a dissolved set but a later generation. */
export function replaces(a: SyncSet, b: SyncSet): boolean {
  if (a.id !== b.id) return a.origin === b.origin && a.generation > b.generation
  if (a.mode === 'no' || b.mode === 'no') return b.mode !== 'no'
  return a.epoch === b.epoch ? a.version > b.version : a.epoch > b.epoch
}

export function sameAddress(a: Address, b: Address): boolean {
  return a.host === b.host && a.port === b.port
}
