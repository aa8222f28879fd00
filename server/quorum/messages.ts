/**
 * What members say to each other: `REPLCONF QUORUM <request>`, answered with a status line. Both are JSON.
 * REPLCONF is a command that the user of a replica may already run.
 */

import {
  address,
  anyOf,
  anyString,
  assumed,
  count,
  flag,
  type Infer,
  id,
  listOf,
  oneOf,
  optional,
  orNull,
  parsed,
  record,
  word,
} from '../../shared/replication/schema.ts'
import { epochStart, term } from './core/member-state.ts'
import { member, syncSet } from './sync-set.ts'

/** What every request has. */
const envelope = record({
  /** The host is '' unless the sender announces one: then the receiver takes that of the connection. */
  from: member,
  /** The sender's `deployment-id`, if it has one. */
  deployment: optional(assumed<string>()),
})

/** Asks for the server's state; it binds nobody. A `join` also asks a primary to contact the sender. */
const preVote = record({
  ...envelope.fields,
  kind: oneOf(['probe', 'join']),
  set: orNull(syncSet),
  /** See `automatic/rivals.ts`. */
  rival: optional(syncSet),
})
export interface PreVote extends Infer<typeof preVote> {}

/** Asks for the promise to take no stream and grant no lease of an earlier epoch. */
const requestVote = record({
  ...envelope.fields,
  kind: oneOf(['fence']),
  set: syncSet,
  epoch: count,
})
export interface RequestVote extends Infer<typeof requestVote> {}

/** From the leader of `set.epoch`. Whoever accepts it grants the lease. */
const heartbeat = record({
  ...envelope.fields,
  kind: oneOf(['heartbeat']),
  set: syncSet,
  /** The replication ID of the epoch, and the offsets after its first entry, committed, and logged. */
  replid: id,
  mark: count,
  commit: count,
  end: count,
  /**
   * For how long nothing has advanced towards the next commit, and the earliest offset that a member may
   * still ask for. Earlier releases say neither.
   */
  stalledMs: optional(count),
  needed: optional(count),
  /** The epoch history of the leader's log. 0.3 sends none. */
  milestones: optional(listOf(epochStart)),
})
export interface Heartbeat extends Infer<typeof heartbeat> {}

/** From a leader that has resigned: the receiver should stand for election. */
const takeOver = record({ ...envelope.fields, kind: oneOf(['take-over']), set: syncSet })

const request = anyOf(heartbeat, preVote, requestVote, takeOver)
export type Request = Infer<typeof request>

/** The answer to a heartbeat. */
const receipt = record({
  id,
  accepted: flag,
  /** The ID of its set or '', and the latest epoch that it has promised there. */
  setId: id,
  epoch: count,
  /** The leader or candidate that it has heard from within the lease time; '' for none. */
  backs: id,
  /** It has replies that wait for the commit offset. */
  waiting: flag,
  /** The host that the request came from. */
  seen: word,
  /** It is a member of the provisional set in the request, and will never take that. 0.3 omits this. */
  declines: optional(assumed<boolean>()),
  /** See `Durability`. 0.3 never says so. */
  lacksSync: optional(assumed<true>()),
})
export interface Receipt extends Infer<typeof receipt> {}

/** The answer to the other requests. */
const report = record({
  ...receipt.fields,
  set: orNull(syncSet),
  /** The address of `backs`, if that is a leader. */
  leader: orNull(address),
  leading: flag,
  /** It takes writes without a quorum, and is not founding a set. */
  asynchronous: flag,
  /** It has everything that it ever confirmed, and this data. */
  intact: flag,
  /** It is not intact, and no waiting changes that, as it does for one that loads. 0.3 never says so. */
  lost: optional(assumed<true>()),
  /** No leader has seen its data since it came from the disk. Not from 0.4. */
  restarted: optional(assumed<true>()),
  /** See `Durability.doubt`. Not from 0.4. */
  unsure: optional(assumed<true>()),
  /** It still counts as loading, but has applied its whole log, and is about to vote. Not from 0.4. */
  opening: optional(assumed<true>()),
  /** With `lost`, or without a leader: the last stream that it had confirmed. */
  lostTerm: optional(term),
  dataEpoch: count,
  /** Later while an intact member catches up: elections go by the epoch that it has saved. Not from 0.3. */
  heldEpoch: optional(count),
  /** The epoch history, for a candidate that copies the data. Not from 0.3. */
  milestones: optional(listOf(epochStart)),
  replid: id,
  offset: count,
  /** The last lease that it granted: to whom, for how much longer, and whether that server has hung up. */
  leaseHolder: id,
  leaseLeftMs: count,
  holderGone: flag,
  /** The branches of a leader whose first entry is committed (`leading-history.ts`). */
  history: optional(anyString),
})
export interface Report extends Infer<typeof report> {}

export type Position = Pick<Report, 'dataEpoch' | 'offset'>

/** Positive if `a` has later data than `b`. */
export function compareData(a: Position, b: Position): number {
  return a.dataEpoch - b.dataEpoch || a.offset - b.offset
}

/** In bytes. The record of a shard may list every slot, and as open too. */
export function messageMax({ inCluster }: { readonly inCluster: boolean }): number {
  return (inCluster ? 1024 : 16) * 1024
}

export function readRequest(text: string): Request | null {
  return parsed(text, request)
}

export function readReceipt(text: string): Receipt | null {
  return parsed(text, receipt)
}

export function readReport(text: string): Report | null {
  return parsed(text, report)
}
