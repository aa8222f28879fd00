/**
 * What members say to each other: `REPLCONF QUORUM <request>`, answered with a status line. Both are JSON.
 * REPLCONF is a command that the user of a replica may already run.
 */

import {
  address,
  count,
  flag,
  id,
  oneOf,
  optional,
  orNull,
  parsed,
  port,
  record,
  type Schema,
  word,
} from '../../shared/replication/schema.ts'
import { QUORUM_MODES } from '../config/settings.ts'
import type { Address } from '../peers/address.ts'
import type { EpochStart, Term } from './core/member-state.ts'
import { MEMBERS_MAX, type Member, type SyncSet } from './sync-set.ts'

/** Asks for the server's state; it binds nobody. A `join` also asks a primary to contact the sender. */
export interface PreVote {
  readonly kind: 'probe' | 'join'
  /** The host is '' unless the sender announces one: then the receiver takes that of the connection. */
  readonly from: Member
  readonly set: SyncSet | null
  /** See `automatic/rivals.ts`. */
  readonly rival?: SyncSet
}

/** Asks for the promise to take no stream and grant no lease of an earlier epoch. */
export interface RequestVote {
  readonly kind: 'fence'
  readonly from: Member
  readonly set: SyncSet
  readonly epoch: number
}

/** From the leader of `set.epoch`. Whoever accepts it grants the lease. */
export interface Heartbeat {
  readonly kind: 'heartbeat'
  readonly from: Member
  readonly set: SyncSet
  /** The replication ID of the epoch, and the offsets after its first entry, committed, and logged. */
  readonly replid: string
  readonly mark: number
  readonly commit: number
  readonly end: number
  /**
   * For how long nothing has advanced towards the next commit, and the earliest offset that a member may
   * still ask for. Earlier releases say neither.
   */
  readonly stalledMs?: number
  readonly needed?: number
  /** The epoch history of the leader's log. 0.3 sends none. */
  readonly milestones?: readonly EpochStart[] | undefined
}

/** From a leader that has resigned: the receiver should stand for election. */
interface TakeOver {
  readonly kind: 'take-over'
  readonly from: Member
  readonly set: SyncSet
}

/** `deployment` is the sender's `deployment-id`, if it has one. */
export type Request = (PreVote | RequestVote | Heartbeat | TakeOver) & { readonly deployment?: string }

/** The answer to a heartbeat. */
export interface Receipt {
  readonly id: string
  readonly accepted: boolean
  /** The ID of its set or '', and the latest epoch that it has promised there. */
  readonly setId: string
  readonly epoch: number
  /** The leader or candidate that it has heard from within the lease time; '' for none. */
  readonly backs: string
  /** It has replies that wait for the commit offset. */
  readonly waiting: boolean
  /** The host that the request came from. */
  readonly seen: string
  /** It is a member of the provisional set in the request, and will never take that. 0.3 omits this. */
  readonly declines?: boolean
  /** See `Durability`. 0.3 never says so. */
  readonly lacksSync?: true
}

/** The answer to the other requests. */
export interface Report extends Receipt {
  readonly set: SyncSet | null
  /** The address of `backs`, if that is a leader. */
  readonly leader: Address | null
  readonly leading: boolean
  /** It takes writes without a quorum, and is not founding a set. */
  readonly asynchronous: boolean
  /** It has everything that it ever confirmed, and this data. */
  readonly intact: boolean
  /** It is not intact, and no waiting changes that, as it does for one that loads. 0.3 never says so. */
  readonly lost?: true
  /** No leader has seen its data since it came from the disk. Not from 0.4. */
  readonly restarted?: true
  /** See `Durability.doubt`. Not from 0.4. */
  readonly unsure?: true
  /** It still counts as loading, but has applied its whole log, and is about to vote. Not from 0.4. */
  readonly opening?: true
  /** With `lost`, or without a leader: the last stream that it had confirmed. */
  readonly lostTerm?: Term
  readonly dataEpoch: number
  /** Later while an intact member catches up: elections go by the epoch that it has saved. Not from 0.3. */
  readonly heldEpoch?: number
  /** The epoch history, for a candidate that copies the data. Not from 0.3. */
  readonly milestones?: readonly EpochStart[]
  readonly replid: string
  readonly offset: number
  /** The last lease that it granted: to whom, for how much longer, and whether that server has hung up. */
  readonly leaseHolder: string
  readonly leaseLeftMs: number
  readonly holderGone: boolean
  /** The branches of a leader whose first entry is committed (`leading-history.ts`). */
  readonly history?: string
}

export type Position = Pick<Report, 'dataEpoch' | 'offset'>

/** Positive if `a` has later data than `b`. */
export function compareData(a: Position, b: Position): number {
  return a.dataEpoch - b.dataEpoch || a.offset - b.offset
}

export const mode: Schema = oneOf(QUORUM_MODES)
const member: Schema = record({ id, host: word, port })

const addressName: Schema = value => typeof value === 'string' && value.length <= 512
const ranges: Schema = value => typeof value === 'string' && /^[\d -]*$/.test(value)
const nodeSlots = record({ node: word, slots: ranges })
const slotsByNode: Schema = list => Array.isArray(list) && list.every(nodeSlots)
const shardRecord = record({
  id: word,
  node: word,
  configEpoch: value => typeof value === 'string' && /^\d{1,19}$/.test(value),
  slots: ranges,
  migrating: slotsByNode,
  importing: slotsByNode,
  imported: slotsByNode,
  entries: optional(value => typeof value === 'string'),
})

export const syncSet: Schema = record({
  id,
  origin: id,
  generation: count,
  founders: optional(list => Array.isArray(list) && list.length <= MEMBERS_MAX && list.every(addressName)),
  absorbed: optional(id),
  epoch: count,
  leader: id,
  version: count,
  mode,
  founding: flag,
  provisionalIn: optional(count),
  ending: flag,
  leaseMs: count,
  members: list => Array.isArray(list) && list.length > 0 && list.length <= MEMBERS_MAX && list.every(member),
  shard: optional(shardRecord),
})

const epochStart = record({ epoch: count, offset: count, replid: optional(id) })
export const epochHistory: Schema = list => Array.isArray(list) && list.every(epochStart)

const PRE_VOTE = record({
  kind: oneOf(['probe', 'join']),
  from: member,
  set: orNull(syncSet),
  rival: optional(syncSet),
})
const REQUEST_VOTE = record({ kind: oneOf(['fence']), from: member, set: syncSet, epoch: count })
const TAKE_OVER = record({ kind: oneOf(['take-over']), from: member, set: syncSet })
const HEARTBEAT = record({
  kind: oneOf(['heartbeat']),
  from: member,
  set: syncSet,
  replid: id,
  mark: count,
  commit: count,
  end: count,
  stalledMs: optional(count),
  needed: optional(count),
  milestones: optional(epochHistory),
})

const RECEIPT_FIELDS = { id, accepted: flag, setId: id, epoch: count, backs: id, waiting: flag, seen: word }
const RECEIPT = record(RECEIPT_FIELDS)
const REPORT = record({
  ...RECEIPT_FIELDS,
  set: orNull(syncSet),
  leader: orNull(address),
  leading: flag,
  asynchronous: flag,
  intact: flag,
  lostTerm: optional(record({ epoch: count, replid: id, from: count })),
  dataEpoch: count,
  heldEpoch: optional(count),
  milestones: optional(epochHistory),
  replid: id,
  offset: count,
  leaseHolder: id,
  leaseLeftMs: count,
  holderGone: flag,
  history: optional(value => typeof value === 'string'),
})

/** In bytes. The record of a shard may list every slot, and as open too. */
export function messageMax({ inCluster }: { readonly inCluster: boolean }): number {
  return (inCluster ? 1024 : 16) * 1024
}

export function readRequest(text: string): Request | null {
  return parsed(text, value => HEARTBEAT(value) || PRE_VOTE(value) || REQUEST_VOTE(value) || TAKE_OVER(value))
}

export function readReceipt(text: string): Receipt | null {
  return parsed(text, RECEIPT)
}

export function readReport(text: string): Report | null {
  return parsed(text, REPORT)
}
