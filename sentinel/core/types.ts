/* The state of the sentinel's core. state.ts creates it; events.ts has what goes in and what comes out. */

import type { ClockOffset } from '../../shared/health/clocks.ts'
import type { ProxyDetails, ProxyLogin } from '../../shared/replication/briefing.ts'
import type { DeploymentRecord } from '../../shared/replication/deployment.ts'
import type { Lineage } from '../../shared/replication/lineage.ts'
import type { SiteRecord, SiteRole } from '../../shared/replication/sites.ts'
import type { Environment } from './environment.ts'
import type { Action, Answer, LinkId, LinkKind, LogLevel, RequestId } from './events.ts'
import type { Periods } from './periods.ts'
import type { Saving } from './saving-state.ts'

/** One of our connections, as far as the core knows it. */
export interface Link {
  /** null: there is no connection or attempt. */
  id: LinkId | null
  connected: boolean
  /** When the current attempt began or, if connected, succeeded. */
  since: number
  /** The earliest time of the next attempt. */
  retryAt: number
  /** Number of consecutive failed attempts. */
  failures: number
  /** Time of the last message received (pubsub: of the last hello). */
  lastActivity: number
}

/** What we have seen since the connection to a primary ended (crash.ts). */
export interface Crash {
  readonly lostAt: number
  /** When the last attempt that was refused began; 0: none was. */
  refusedAt: number
  /** When we last tried it and were refused, or answered with LOADING. */
  idleAt: number
  /** A replica has borne it out. */
  proven: boolean
}

/** What a server with quorum writes reports in INFO (sync-set.ts). Its epochs are not the sentinels'. */
export interface QuorumReport {
  /** What it takes our down-after for, ms. Null in a cluster. */
  downAfter: number | null
  readonly state: string
  /** 0: it has no sync set. */
  readonly generation: number
  /** The member IDs of that set. */
  readonly members: readonly string[]
  readonly epoch: number
  readonly dataEpoch: number
  readonly intact: boolean
  /** Since when it has had a sync set and not the lease; otherwise 0. */
  unledSince: number
}

/** What a server with a `deployment-id` reports in INFO (deployment/standing.ts). */
export interface DeploymentReport {
  readonly state: string
  readonly memberId: string
  /** null: it has none of our deployment. */
  readonly record: DeploymentRecord | null
  /** A mere copy has a record that does not list it. */
  readonly listsItself: boolean
  /** It has another ID, or was founded again with other sentinels. */
  readonly isStranger: boolean
  /** It has `cache-mode`, so serving counts for more than its data. */
  readonly isCache: boolean
}

/** A site's place in a pair (site/role.ts). */
export interface Site {
  readonly role: SiteRole
  readonly record: SiteRecord
}

/** What a server of a paired site reports in INFO. */
export interface SiteReport extends Site {
  /** It leads, but serves nothing until the other site answers. */
  readonly isWaiting: boolean
  /** The active primary, and since when it has named that one. */
  readonly primary: { readonly host: string; readonly port: number; readonly since: number } | null
}

/** A sentinel whose hellos we refuse. */
export interface Stranger {
  readonly address: string
  readonly since: number
  readonly heardAt: number
  /** Its badge is the reason; otherwise our record is. */
  isForeign: boolean
}

interface KnownProxy {
  readonly host: string
  readonly port: number
  readonly isReady: boolean
  /** If the record lacks it now, it was removed, and its end is expected. */
  readonly wasListed: boolean
  /** How the login of its last report stands now. */
  readonly login: () => ProxyLogin
  readonly heardAt: number
  /** The last that came from this address. The first report on a connection has none. */
  readonly details: (ProxyDetails & { readonly at: number }) | undefined
}

export type InstanceKind = 'master' | 'slave' | 'sentinel'

/** A peer that we monitor. Times are `now` values; 0 means never, unless stated otherwise. */
export interface Instance {
  kind: InstanceKind
  /** For replicas "ip:port", for sentinels their run ID, for primaries the master's name. */
  name: string
  /** '' while unknown. */
  runId: string
  host: string
  port: number
  /** The last that it has announced; '' for none. */
  machine: string
  zone: string
  command: Link
  pubsub: Link
  /** Our own end of the command link. */
  localAddress: string
  /** Number of requests on the command link without a reply. */
  pending: number

  /** Time of the oldest PING without a reply, 0 when there is none. */
  actPingTime: number
  lastPingTime: number
  /** Time of the last reply to PING, even an error. */
  lastPongTime: number
  /** Time of the last acceptable reply to PING. */
  lastAvailTime: number
  lastHelloSent: number
  /** Since when its host has refused all connection attempts; 0: it does not. */
  refusedSince: number
  /** A primary, or a former one: from the end of its connection until it serves again; otherwise null. */
  crash: Crash | null
  /** When its process announced a shutdown. */
  shutdownAt: number
  /** Until when it has said that it may not answer, nor have a lease. */
  slowUntil: number

  sdown: boolean
  sdownSince: number
  /** The reply to the last PING was BUSY, and SCRIPT KILL has been sent. */
  scriptKillSent: boolean

  /** Raw text of the last INFO. */
  info: string
  infoRefresh: number
  lastInfoSent: number
  infoPending: boolean
  /** When it published a change, if we have not asked for INFO since; otherwise 0. */
  changedAt: number
  roleReported: 'master' | 'slave'
  roleReportedTime: number
  /** The run ID under which it last reported to be a replica, in this configuration; '' when it never did. */
  replicaRunId: string
  /** Replica only, from its INFO. */
  masterHost: string
  masterPort: number
  masterLinkUp: boolean
  masterLinkDownMs: number
  /** When it last reported a link; 0: never. */
  masterLinkSeenAt: number
  /** When masterHost/masterPort last changed, or the primary that they should name. */
  confChangeTime: number
  priority: number
  replOffset: number
  replicaAnnounced: boolean
  /** According to its last INFO: whether it had at least one key; whether it was loading its data. */
  holdsKeys: boolean
  loading: boolean
  /** The history and the amount of its data, from its last INFO. */
  lineage: Lineage
  /**
   * Whether it refuses the data of a primary that came back without its own; and the run ID of that process,
   * '' when unknown.
   */
  guards: boolean
  guardsAgainst: string
  /** null: its last INFO showed no quorum writes. */
  quorum: QuorumReport | null
  /** Its ID in sync sets; '' with quorum writes off. */
  memberId: string
  /** null: it has no `deployment-id`, or we have none. */
  deployment: DeploymentReport | null
  site: SiteReport | null
  /** Primary only: it is a server of the other site. */
  isRemote: boolean
  /** How often our promotion of it has timed out in this outage. */
  failedPromotions: number
  /** The longest that it has lately waited for its disk, ms; 0 if it does not say. */
  diskPeakMs: number
  /** It says that it could not serve at once if it were promoted. */
  unready: boolean
  /** As of its last INFO. */
  clock: ClockOffset
  reconf: 'none' | 'sent' | 'inprog' | 'done'
  reconfSentTime: number
  /** When it was last told to follow a primary. */
  lastRepairTime: number
  /** Replica that our own failover demoted: when; otherwise 0. */
  demotedAt: number

  /** Primary only: since when it has been restarting without responding with PONG. */
  rebootSince: number

  /** Sentinel only: when its last hello arrived on our port; the contents of the last that we believed. */
  lastHelloReceived: number
  helloEpoch: number
  helloConfigEpoch: number
  helloMasterHost: string
  helloMasterPort: number
  /** That hello came from another machine without a password, while we hold one. */
  helloOfStranger: boolean
  /** Sentinel only: its last reply to IS-MASTER-DOWN-BY-ADDR. */
  masterDown: boolean
  lastDownReply: number
  lastAskSent: number
  askPending: boolean
  /** The epoch of the vote request that was sent on the current link. */
  voteAskedEpoch: number
  /** The epoch of the vote request that it last replied to, whatever its reply. */
  voteRepliedEpoch: number
  votedLeader: string
  votedEpoch: number
}

/** Redis's states, except update_config: here that happens in the step that ends reconf_slaves. */
export type FailoverState =
  'none' | 'wait_start' | 'select_slave' | 'send_slaveof_noone' | 'wait_promotion' | 'reconf_slaves'

/**
 * Whether the primary itself hands over in a failover (planned-failover.ts). `preferred`: if it refuses, the
 * replica is promoted without it.
 */
export type Handover = 'no' | 'preferred' | 'demanded'

/** A monitored master: its settings, its primary, its replicas and the other sentinels. */
export interface Master {
  name: string
  quorum: number
  downAfter: number
  /** Not in Redis: SDOWN after this long if the peer refuses connections; 0: not set. */
  refusedAfter: number
  /** Not in Redis: a primary that has crashed is SDOWN at once, unless refusedAfter is set. */
  fastDetection: boolean
  failoverTimeout: number
  parallelSyncs: number
  masterRebootDownAfterPeriod: number
  /** Not in Redis: replace a primary that came back with less data than its replicas. */
  rebootGuard: boolean
  notificationScript: string | null
  clientReconfigScript: string | null
  authUser: string | null
  authPass: string | null
  /** Lower-case command name -> name to send. */
  renamedCommands: Map<string, string>

  primary: Instance
  /** By "ip:port". */
  replicas: Map<string, Instance>
  /** By run ID; by address while a listed one's is unknown. */
  sentinels: Map<string, Instance>
  /** The nonce of our challenges (proof.ts), '' before the first one, and when it was made. */
  nonce: string
  nonceSince: number
  /** Unknown senders whose hellos a server has carried, by run ID and address. */
  overheard: Set<string>
  /** The run ID of a sender of hellos that has not proven itself, '' for none; when it was first heard. */
  unproven: string
  unprovenSince: number

  /** '' for none; then there is no record either. */
  deploymentId: string
  record: DeploymentRecord | null
  recordAppliedAt: number
  /** Since when a peer shows a record that we and our primary lack; 0: none does. */
  recordOfferedAt: number
  /** The record lists sentinels, and not us: we watch and answer, but neither greet nor command. */
  isUnlisted: boolean
  /** What the last event has said about that. */
  saidUnlisted: boolean
  /** By run ID, and by address; the one last heard is last. */
  strangers: Map<string, Stranger>
  proxies: Map<string, KnownProxy>
  /** By run ID: those whose address another has taken, and when, although they have not said `gone`. */
  replacedProxies: Map<string, { readonly host: string; readonly port: number; readonly at: number }>
  /** null: the deployment is not paired. */
  site: Site | null
  /** While the site is passive: the primary of our last +switch-master. */
  lastNamed: Instance | null

  configEpoch: number
  /** Our own failover created the configuration of configEpoch. */
  configIsOurs: boolean
  odown: boolean
  odownSince: number

  /** Since when the restarted primary has been behind a replica of the previous process; 0: it is not. */
  rebootBehindSince: number
  /** When the primary was last seen restarted, or loading after that; the replication IDs it had before. */
  rebootSeenAt: number
  formerLineages: string[]

  /** Our vote. */
  leader: string
  leaderEpoch: number

  failoverState: FailoverState
  failoverEpoch: number
  failoverForced: boolean
  handover: Handover
  /** The only replica that this failover may promote; null: the best one. */
  successor: Instance | null
  failoverStartTime: number
  failoverStateTime: number
  /** No automatic failover starts before this time. */
  failoverNotBefore: number
  /** Since when an automatic failover has been waiting for our turn; 0: none is. */
  failoverScheduledAt: number
  /** Number of consecutive failovers that did not succeed. */
  failoverAttempts: number
  /** The latest epoch in which another sentinel has said that it is about to stand. */
  intendedEpoch: number
  /** When we first voted for another leader in the current outage; 0: we have not. */
  foreignVoteSince: number
  promoted: Instance | null
  /** We have paused the writes of a primary that came back during the promotion. */
  primaryPaused: boolean
  /** SENTINEL RESET came when the failover could no longer be cancelled. */
  resetAsked: boolean
}

export interface Request {
  kind: RequestKind
  link: LinkId
  sentAt: number
  /** The epoch of a vote request, otherwise 0. */
  epoch: number
}

export type RequestKind =
  | 'ping'
  | 'info'
  | 'role'
  | 'ask'
  | 'intent'
  | 'hello'
  | 'promote'
  | 'handover'
  | 'dismissal'
  | 'slaveof'
  | 'scriptKill'

/** The owner of a live link. */
export interface LinkOwner {
  master: Master
  instance: Instance
  kind: LinkKind
}

export interface ScriptJob {
  id: number
  path: string
  args: string[]
  running: boolean
  killed: boolean
  pid: number
  startedAt: number
  /** The earliest start of the next attempt. */
  notBefore: number
  attempts: number
}

export interface SentinelState {
  readonly environment: Environment
  /** 40 hexadecimal digits. */
  myid: string
  /** The port we listen on; announced in hellos unless announcePort is set. */
  port: number
  currentEpoch: number
  announceIp: string
  announcePort: number
  sentinelUser: string
  sentinelPass: string
  /** Our own requirepass; '' for none. */
  ownPassword: string
  resolveHostnames: boolean
  announceHostnames: boolean
  denyScriptsReconfig: boolean
  logLevel: LogLevel | 'nothing'
  masters: Map<string, Master>

  tilt: boolean
  tiltSince: number
  tiltTotal: number
  lastTick: number
  /** After a stall of our own, nothing is repaired before this time: there may be unread messages. */
  cautiousUntil: number

  crashAfterElection: boolean
  crashAfterPromotion: boolean
  periods: Periods

  /** The state of the xorshift generator, 32 bits, never 0. */
  random: number
  nextLink: LinkId
  nextRequest: RequestId
  nextJob: number
  links: Map<LinkId, LinkOwner>
  requests: Map<RequestId, Request>
  scripts: ScriptJob[]
  /** When each topic of Step.warnRarely was last logged. */
  warnedAt: Map<string, number>

  saving: Saving
  /** Actions that wait for their token, in order. */
  held: Held[]
}

/** An action that waits for a Persist. */
export interface Held {
  readonly token: number
  readonly action: Action
  /** The alternative reply when the disk refuses; undefined: the same reply. */
  readonly unsaved?: Answer | undefined
  /** The alternative reply when the vote in it is withdrawn; undefined: the reply contains no vote. */
  readonly abstained?: Answer | undefined
}
