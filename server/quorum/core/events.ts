/** What goes into the core, and what comes out. */

import type { DeploymentRecord } from '../../../shared/replication/deployment.ts'
import type { ShardRecord } from '../../cluster/core/ownership/shard-schema.ts'
import type { QuorumMode } from '../../config/settings.ts'
import type { Address } from '../../peers/address.ts'
import type { Heartbeat, Receipt, Report, Request } from '../messages.ts'
import type { Member, SyncSet } from '../sync-set.ts'
import type { Level, MemberState } from './member-state.ts'
import type { SiteState } from './site-state.ts'

/**
 * Whether this server serves, in one word; docs/guarantees.md explains each. It is derived from the set, the
 * lease and the `Role` (leadership.ts), and no election goes by it. `campaigning` is a pre-candidate, a
 * candidate, or a primary that does not lead and so is about to be one.
 */
export type QuorumState =
  'off' | 'pending' | 'forming' | 'outsider' | 'leader' | 'isolated' | 'campaigning' | 'follower'

/** What the events have told of our connection to another member. */
export interface Link {
  readonly address: Address
  unanswered: number
  /** Why the last request got no answer, or null. */
  failure: string | null
}

/** Sends a request. It comes back in one `receipt` if it is a heartbeat, or else in one `report`. */
export interface Ask {
  readonly type: 'ask'
  readonly link: Link
  readonly request: Request
  readonly purpose: 'lease' | 'election' | 'join' | 'chain' | 'survey' | 'handover'
  /** Identifies the election or the leader that has asked, so that a later one ignores the answer. */
  readonly round: object | null
  readonly sentAt: number
}

/** A request of another member. `seen` is the host that its connection came from. */
export interface Asked {
  readonly request: Request
  readonly connection: number
  readonly seen: string
}

/** A member's REPLCONF ACK. */
export interface Confirmation {
  readonly type: 'confirmation'
  readonly id: string
  /** The connection on which it takes our stream. */
  readonly feed: number
  readonly epoch: number
  readonly offset: number
  readonly level: Level
  readonly waiting: boolean
}

/** The data is loaded: from the RDB file if `isSnapshot`, with no key or command skipped if `isWhole`. */
export interface Started {
  readonly type: 'started'
  readonly bootId: string
  readonly isSnapshot: boolean
  readonly isWhole: boolean
  /** See `SyncClock`. Undefined if the start has found damage. */
  readonly syncedUntil: number | undefined
}

/**
 * Saves the state of this server's site (server/site). In the same save, the server of a site that becomes
 * passive `leaves` its set, and one of a site that becomes active gets its first set as `entry`.
 */
export interface SiteChange {
  readonly type: 'site'
  readonly site: SiteState | undefined
  readonly deployment?: DeploymentRecord | undefined
  readonly leaves?: boolean
  readonly entry?: { readonly set: SyncSet; readonly hasData: boolean; readonly isWhole: boolean } | undefined
}

/** The second half of a decision, which has waited for actions, a save or a timer. */
export type Sequel =
  | { type: 'campaign' | 'voted' | 'decide' | 'announce' | 'reconfigure'; round: object }
  | { type: 'spread'; round: object; set: SyncSet }
  | { type: 'answer'; asked: Asked; agreed: boolean }

export type Event =
  | Sequel
  | Started
  | SiteChange
  /**
   * The append only file is loaded, unless there was none. `lacksWritten` if a loss of power took its end.
   */
  | { readonly type: 'opening'; readonly lacksWritten: boolean; readonly hasFiles: boolean }
  | Confirmation
  /** `loaded`: the state file is read. `closed`: the process ends with complete files. */
  | { type: 'loaded'; state: MemberState }
  | { type: 'closed' }
  | { type: 'saved'; failure: string | null }
  /** At each tick of the timer, in this order. Requests time out between the last two. */
  | { type: 'retrySave' | 'saveAgain' | 'review' | 'tick' }
  /** Between commands, when the log has grown; and when more of it is in our file. */
  | { type: 'settle' | 'progress' }
  | { type: 'request'; asked: Asked; isDiskWaiting?: boolean }
  | { type: 'receipt'; ask: Ask; receipt: Receipt | null; failure: string | null }
  | { type: 'report'; ask: Ask; report: Report | null; failure: string | null }
  /** A link to a member has failed, or has not been used for long. */
  | { type: 'linkLost' | 'linkUnused'; address: Address }
  /** A member's connection to us has ended; `hungUp` if the other end has closed it. */
  | { type: 'disconnected'; connection: number; hungUp: boolean }
  /**
   * `roleChanged`: our role or our primary has changed. `dataReplaced`: a full sync replaces the data.
   * `foreignStream`: our primary offers a stream that belongs to no epoch.
   */
  | { type: 'roleChanged' | 'dataReplaced' | 'foreignStream' }
  /** The answer to `promote`. No event from outside may come between the two. */
  | { type: 'promoted'; shard: ShardRecord | undefined }
  /** A command may take long, so all members should know the commit offset. */
  | { type: 'stalling' }
  /** Another member works on a long command. That delays suspicion and timeouts, and grants nothing. */
  | { type: 'busy'; id: string }
  | { type: 'directive'; mode: QuorumMode }
  | { type: 'deployment'; record: DeploymentRecord }
  /** Founds a sync set of these members, as the generation after `last`. */
  | { type: 'found'; last: SyncSet | null; members: readonly Member[]; shard: ShardRecord | undefined }
  /** A server of our deployment has a set that may list us as a founder. See `Follower.bind`. */
  | { type: 'bind'; set: SyncSet; hasData: boolean }
  /** QUORUM ACCEPT-LOSS and QUORUM ACKNOWLEDGE-LOSS. */
  | { type: 'acceptLoss' | 'acknowledgeLoss' }
  | { type: 'stand'; ordered: boolean }
  | { type: 'transferLeadership'; successor: Address }
  /** The state file is removed, and this server has a new ID. */
  | { type: 'left'; id: string }
  /** From the cluster: the slots of our shard have changed. */
  | { type: 'record'; shard: ShardRecord }
  /** From the cluster: a node of our shard, which may be a member with a new address. */
  | { type: 'introduced'; member: Member }

export type Action =
  | Ask
  | { type: 'answer'; connection: number; answer: Receipt | Report }
  /** The shell answers with `saved`, at any later time. Only one save runs at a time. */
  | { type: 'save'; state: MemberState }
  /** Feeds the event back: `next` before any event from outside, and `after` in `ms`. */
  | { type: 'next'; event: Sequel }
  | { type: 'after'; ms: number; event: Sequel }
  | { type: 'log'; level: 'notice' | 'warning'; text: string }
  /** The set, the state or the lease may have changed. */
  | { type: 'changed'; state: QuorumState; set: SyncSet | null }
  | { type: 'setDirective'; mode: QuorumMode }
  /** Puts our primary into the directive `replicaof`, or clears that. */
  | { type: 'setReplicaof'; listed: boolean }
  | { type: 'follow'; address: Address }
  | { type: 'cutStream' }
  /**
   * The loaded data is trusted, and others may copy it. It continues the stream `replid` unless that is null.
   */
  | { type: 'vouch'; replid: string | null }
  /** Makes this server a primary with a replication ID that no epoch has had. */
  | { type: 'promote'; set: SyncSet }
  | { type: 'elected' }
  /** This server goes on after a loss of power. See `SyncSet.lostSince`. */
  | { type: 'recovered'; lostSince: number }
  | { type: 'deposed'; shard: ShardRecord }
  /** Logs an entry that changes no key, and that every read waits for. */
  | { type: 'appendEntry' }
  | { type: 'commit' | 'retain'; offset: number }
  /** Takes the commit offset and the others from a heartbeat, if our log is that leader's stream. */
  | { type: 'takeOffsets'; beat: Heartbeat }
  /**
   * For the replies that wait (`Commit`): restart their timeout, close their connections, or forget all
   * offsets.
   */
  | { type: 'progressed' | 'giveUp' | 'forget' }
