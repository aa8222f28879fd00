/** What goes into the core, and what comes out. */

import type { DeploymentRecord } from '../../../shared/replication/deployment.ts'
import type { ShardRecord } from '../../cluster/core/ownership/shard-schema.ts'
import type { QuorumMode } from '../../config/settings.ts'
import type { Address } from '../../peers/address.ts'
import type { Heartbeat, Receipt, Report, Request } from '../messages.ts'
import type { Member, SyncSet } from '../sync-set.ts'
import type { Level, MemberState } from './member-state.ts'
import type { SiteState } from './site-state.ts'

/** With INFO's names; docs/guarantees.md explains them. */
export type QuorumState =
  | 'off'
  | 'pending'
  | 'forming'
  | 'outsider'
  | 'leader'
  | 'isolated'
  | 'candidate'
  | 'follower'

/** What the events have told of our connection to another member. */
export interface Link {
  readonly address: Address
  unanswered: number
  /** Why the last request got no answer, or null. */
  failure: string | null
}

/** A server, as the leader sees it. */
export interface Standing {
  /** With its current address. */
  readonly member: Member
  /** It answers, and has the committed writes. */
  readonly caughtUp: boolean
  /** It has not answered for long, or a new server answers at its address. */
  readonly gone: boolean
}

/** Sends a request. It comes back in one `receipt` if it is a heartbeat, or else in one `report`. */
export interface Ask {
  readonly type: 'ask'
  readonly link: Link
  readonly request: Request
  readonly purpose: 'lease' | 'election' | 'join' | 'chain' | 'survey' | 'news' | 'handover'
  /** Stands for the attempt that has asked, so that a later one ignores the answer. */
  readonly round: object | null
  readonly sentAt: number
}

/** A request of another member. `seen` is the host that it came from. */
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
}

/** Saves the state of the site. With it the server may leave its set, or take one that nobody has led. */
export interface SiteChange {
  readonly type: 'site'
  readonly site: SiteState | undefined
  readonly deployment?: DeploymentRecord | undefined
  readonly leaves?: boolean
  readonly entry?: { readonly set: SyncSet; readonly hasData: boolean; readonly isWhole: boolean } | undefined
}

/** The rest of a decision, which has waited for its actions, a save or a time. */
export type Sequel =
  | { type: 'campaign' | 'voted' | 'decide' | 'announce' | 'reconfigure'; round: object }
  | { type: 'spread'; round: object; set: SyncSet }
  | { type: 'answer'; asked: Asked; agreed: boolean }

export type Event =
  | Sequel
  | Started
  | SiteChange
  /** The files are loaded; `lacksWritten` if a loss of power has taken their end. */
  | { readonly type: 'opening'; readonly lacksWritten: boolean }
  | Confirmation
  /** The state file is read; the process ends with complete files; a save has ended. */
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
  /** A working link is lost, or one unused; a connection to us has ended, by its other end if `hungUp`. */
  | { type: 'linkLost' | 'linkUnused'; address: Address }
  | { type: 'disconnected'; connection: number; hungUp: boolean }
  /** Our role or primary has changed; a full sync replaces the data; a stream of no epoch is offered. */
  | { type: 'roleChanged' | 'dataReplaced' | 'foreignStream' }
  /** The outcome of `promote`, which must be the next event from outside. */
  | { type: 'promoted'; shard: ShardRecord | undefined }
  /** A command may take long, so all members should know the commit offset. */
  | { type: 'stalling' }
  /** Another member works on a long command. That delays suspicion and timeouts, and grants nothing. */
  | { type: 'busy'; id: string }
  | { type: 'directive'; mode: QuorumMode }
  | { type: 'deployment'; record: DeploymentRecord }
  /** Founds a sync set of these members; tells of one that may have been founded with us. */
  | { type: 'found'; last: SyncSet | null; members: readonly Member[]; shard: ShardRecord | undefined }
  | { type: 'bind'; set: SyncSet; hasData: boolean }
  /** Goes on with our data; a set that disputes the deployment with ours ends too. */
  | { type: 'acceptLoss'; rival: SyncSet | null }
  | { type: 'stand'; ordered: boolean }
  | { type: 'transferLeadership'; successor: Address }
  /** The state file is removed, and this server has a new ID. */
  | { type: 'left'; id: string }
  /** From the cluster: a new record of the shard, and a node that may be a member. */
  | { type: 'record'; shard: ShardRecord }
  | { type: 'introduced'; member: Member }

export type Action =
  | Ask
  | { type: 'answer'; connection: number; answer: Receipt | Report }
  /** Ends with `saved`, at any later time. There is one at a time. */
  | { type: 'save'; state: MemberState }
  /** Feeds the event: before any from outside, or in `ms`. */
  | { type: 'next'; event: Sequel }
  | { type: 'after'; ms: number; event: Sequel }
  | { type: 'log'; level: 'notice' | 'warning'; text: string }
  /** The set, the state or the lease may have changed. */
  | { type: 'changed'; state: QuorumState; set: SyncSet | null }
  | { type: 'setDirective'; mode: QuorumMode }
  /** Whether the configuration names our primary. */
  | { type: 'setReplicaof'; listed: boolean }
  | { type: 'follow'; address: Address }
  | { type: 'cutStream' }
  /** The loaded data counts; it continues the stream `replid` unless that is null. */
  | { type: 'vouch'; replid: string | null }
  /** Makes this server a primary with a replication ID that no epoch has had. */
  | { type: 'promote'; set: SyncSet }
  | { type: 'elected' }
  | { type: 'deposed'; shard: ShardRecord }
  /** Logs an entry that changes no key, and that every read waits for. */
  | { type: 'appendEntry' }
  | { type: 'commit' | 'retain'; offset: number }
  /** Takes the leader's offsets, if our data is of its stream. */
  | { type: 'takeOffsets'; beat: Heartbeat }
  /** See `Commit`. */
  | { type: 'progressed' | 'giveUp' | 'forget' }
