/**
 * What members say to each other: `REPLCONF QUORUM <request>`, answered with a status line. Both are JSON.
 * REPLCONF is a command that the user of a replica may already run.
 *
 * The requests have Raft's names. Three have others on the wire, which only `readRequest` and `requestText`
 * know.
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
  /** The time by which the sender expires keys; see member-clocks.ts. */
  timeMs: optional(count),
})

/**
 * Asks for a report, without a vote. The receiver may still learn a later set from it. With `join`, a leader
 * also begins to send heartbeats to the sender.
 */
const preVote = record({
  ...envelope.fields,
  kind: oneOf(['pre-vote', 'join']),
  set: orNull(syncSet),
})
export interface PreVote extends Infer<typeof preVote> {}

/** Asks for the promise to take no stream and grant no lease of an earlier epoch. */
const requestVote = record({
  ...envelope.fields,
  kind: oneOf(['request-vote']),
  set: syncSet,
  epoch: count,
  /** The candidate needs the votes of all members, for core/recovery.ts. */
  recovers: optional(flag),
})
export interface RequestVote extends Infer<typeof requestVote> {}

/** From the leader of `set.epoch`. Whoever accepts it grants the lease. */
const heartbeat = record({
  ...envelope.fields,
  kind: oneOf(['heartbeat']),
  set: syncSet,
  /** The epoch's replication ID. The offsets are those after its first entry, committed, and logged. */
  replid: id,
  mark: count,
  commit: count,
  end: count,
  /**
   * For how long nothing has advanced towards the next commit, and the earliest offset that a member may
   * still ask for.
   */
  stalledMs: count,
  needed: count,
  /** Where the epochs in the leader's log begin. One that only tells the commit offset omits it. */
  milestones: optional(listOf(epochStart)),
})
export interface Heartbeat extends Infer<typeof heartbeat> {}

/** From a leader that has resigned: the receiver should stand for election. */
const timeoutNow = record({ ...envelope.fields, kind: oneOf(['timeout-now']), set: syncSet })

const request = anyOf(heartbeat, preVote, requestVote, timeoutNow)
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
  /** See `Durability.lacksSync`. */
  lacksSync: optional(assumed<true>()),
  /** It has `appendonly no`. */
  lacksFile: optional(assumed<true>()),
  zone: optional(word),
  /** Its system clock. */
  clockMs: optional(count),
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
  /** It still has every write that it has confirmed, so its vote counts. */
  intact: flag,
  /** It has loaded its data, and is not intact. */
  lost: optional(assumed<true>()),
  /** It has confirmed nothing since its start. */
  restarted: optional(assumed<true>()),
  /** See `Durability.doubt`. */
  unsure: optional(assumed<true>()),
  /** It still counts as loading, but has applied its whole log, and can vote in a moment. */
  opening: optional(assumed<true>()),
  /** See `SelfNomination.priority`. */
  priority: count,
  /** See `Durability.isRecoverable` and `MemberState.unsyncedSince`. */
  recoverable: optional(flag),
  unsyncedSince: optional(count),
  /** The last stream that it had confirmed. It is sent with `lost`, and also while it hears no leader. */
  lostTerm: optional(term),
  dataEpoch: count,
  /**
   * The epoch that its log has reached. While an intact member catches up, this is later than `dataEpoch`,
   * which is the saved one.
   */
  heldEpoch: count,
  /** Where the epochs in its log begin, for a candidate that copies that log. */
  milestones: listOf(epochStart),
  replid: id,
  offset: count,
  /** The last lease that it granted: to whom, for how much longer, and whether that server has hung up. */
  leaseHolder: id,
  leaseLeftMs: count,
  holderGone: flag,
  /** From a leader whose first entry is committed: the replication IDs in its log (leading-history.ts). */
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

const ON_THE_WIRE: Record<Request['kind'], string> = {
  heartbeat: 'heartbeat',
  join: 'join',
  'pre-vote': 'probe',
  'request-vote': 'fence',
  'timeout-now': 'take-over',
}
const KINDS = new Map(Object.entries(ON_THE_WIRE).map(([kind, name]) => [name, kind]))
const named = record({ kind: anyString })

/** @param deployment the sender's `deployment-id`, or '' */
export function requestText(message: Request, deployment: string, timeMs?: number): string {
  const kind = ON_THE_WIRE[message.kind]
  return JSON.stringify({ ...message, kind, deployment: deployment || undefined, timeMs })
}

export function readRequest(text: string): Request | null {
  const sent = parsed(text, named)
  const message = sent && { ...sent, kind: KINDS.get(sent.kind) }
  return request(message) ? message : null
}

export function readReceipt(text: string): Receipt | null {
  return parsed(text, receipt)
}

export function readReport(text: string): Report | null {
  return parsed(text, report)
}
