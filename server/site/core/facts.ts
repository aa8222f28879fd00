/**
 * The inputs and outputs of `decide`, and small conclusions from the inputs. These terms recur in this
 * folder:
 * - The *site record* says which of two deployments is active in a *site epoch*. It is an entry of the
 *   replicated log, like a change of configuration in Raft.
 * - A *greeting* is the heartbeat that each server sends to the servers of both sites. It carries the latest
 *   site record that the sender knows to be committed.
 * - A *sync set* is the Raft group of the active site. Its *origin* is a random ID that the groups which
 *   succeed it keep, and a *charter* has the parameters of the first group of a site epoch.
 * - A *seal* in the record says that the active site has stopped for a planned switch.
 * - A *bid* is a site's attempt to become active: a new sync set, and the record that its first leader will
 *   log.
 * - A *rank* says how recent a log is. It is compared before the offset, as Raft compares terms before
 *   indexes.
 */

import {
  DEPLOYMENT_ID,
  type DeploymentMember,
  type DeploymentRecord,
  deploymentRecord,
  isLater,
} from '../../../shared/replication/deployment.ts'
import {
  assumed,
  count,
  flag,
  type Infer,
  id,
  jsonOf,
  matching,
  oneOf,
  optional,
  orNull,
  port,
  record,
} from '../../../shared/replication/schema.ts'
import {
  compareEpochs,
  SITE_ROLES,
  type SiteRecord,
  siteRecord,
  supersedes,
} from '../../../shared/replication/sites.ts'
import type { Branch } from '../../log/ancestry.ts'
import type { Address } from '../../peers/address.ts'
import { bid, type Rank, rank, type SiteState } from '../../quorum/core/site-state.ts'
import { type Member, type SyncSet, sameAddress } from '../../quorum/sync-set.ts'

const lag = record({ ms: count, bytes: count })
export interface Lag extends Infer<typeof lag> {}

/** What the primary of the active site adds to its greetings, so that the standby can find and follow it. */
const lead = record({
  generation: count,
  epoch: count,
  replid: id,
  lag,
  /** The number of keys written so far, while the primary prepares a full sync for the standby. */
  preparedKeys: optional(count),
})
type Lead = Infer<typeof lead>

/** What each server tells the others of both sites, as a request and as its answer. */
export const greeting = record({
  deployment: matching(DEPLOYMENT_ID),
  from: record({ id, host: matching(/^[\w.:%-]{0,255}$/), port }),
  role: orNull(assumed<SiteState['role']>(oneOf(SITE_ROLES))),
  record: orNull(siteRecord),
  bid: optional(bid),
  /** See `unknownMembers`. */
  members: optional(deploymentRecord),
  /** The sender is loading, or has answered without our login. Only `record` and `bid` mean anything then. */
  isLoading: flag,
  /** See `Facts`. */
  isSure: flag,
  rank,
  /** The end of the sender's log. The active primary sends its commit offset instead. */
  offset: count,
  isLinkUp: flag,
  /** See `SyncTurn`. */
  claimsTurn: optional(flag),
  /** Only the primary of the active site sends this. */
  lead: optional(lead),
})
export interface Greeting extends Infer<typeof greeting> {}

export interface Facts {
  /** This server's `deployment-id`. */
  readonly site: string
  /** The member record of this site. A primary has null here until that record is committed. */
  readonly deployment: DeploymentRecord | null
  /**
   * Whether the member record, committed or not, is the first version of a deployment and lists this server.
   */
  readonly isFounder: boolean
  readonly self: Member
  readonly state: SiteState | undefined
  /** For how long this server has had its present role and bid. */
  readonly roleMs: number
  /** Whether it has learned since its start that the other site was not promoted while it was down. */
  readonly isSure: boolean
  /** The last greetings of the servers that are up. */
  readonly heard: readonly Greeting[]

  /** The site record in our data, which may not be committed yet. */
  readonly logged: SiteRecord | null
  /** Whether that record is synced to our disk; and whether we are the leader and know it to be committed. */
  readonly isSynced: boolean
  readonly isCommitted: boolean
  /** The end of our log, and the replication IDs that the log has had. */
  readonly end: number
  readonly branches: readonly Branch[]
  /** Whether we have neither keys nor functions. */
  readonly isEmpty: boolean
  /** Whether our data is the result of the whole log: no command has failed here, and no key was skipped. */
  readonly isWhole: boolean

  /**
   * Our sync set, or null. `isIntact` is false if we may have lost writes that we confirmed, and must not
   * vote.
   */
  readonly set: SyncSet | null
  readonly dataEpoch: number
  readonly isIntact: boolean
  /** This server leads, has the lease, and has committed an entry of its own epoch. */
  readonly isLeader: boolean
  /** This server leads, or supports a leader or a candidate that a majority has allowed to stand. */
  readonly isBacking: boolean
  /** This server neither leads, supports anybody, nor stands for election. */
  readonly isIdle: boolean
  readonly mayAppend: boolean
  /** `replica-priority`. */
  readonly priority: number

  /**
   * A replica's link to its primary. `replid` is the replication ID that the last `follow` expected there.
   */
  readonly link: Address & { readonly isUp: boolean; readonly silentMs: number; readonly replid: string }
}

export type Action =
  /** These save `state`. In the same write, `leave` gives up the sync set, and `enter` joins another. */
  | { type: 'note' | 'leave'; state: SiteState }
  | { type: 'enter'; state: SiteState; set: SyncSet; hasData: boolean }
  /** Deletes the saved state of the site, as if this server had never heard of a second one. */
  | { type: 'forget' }
  | { type: 'log'; record: SiteRecord }
  | { type: 'follow'; address: Address; replid: string }
  /** Saves our log from `fork` on in a file for the operator; with -1, a snapshot of all data. */
  | { type: 'keep'; fork: number }
  /** `stand` begins an election, and `sync` has the append only file synced. */
  | { type: 'stand' | 'sync' }

export const NO_DATA: Rank = [0, 0, 0]

export function compareRanks(a: Rank, b: Rank): number {
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2]
}

/**
 * The rank of our log. A standby receives only committed bytes, so its logs of one site epoch are prefixes of
 * each other, and only one that has reached the seal ranks higher. The members of an active site may have
 * uncommitted entries, so their rank also has the generation and the data epoch of their sync set.
 */
export function rankOf({ dataEpoch, isWhole, logged, set, site, state }: Facts): Rank {
  if (logged === null || state === undefined || !isWhole) return NO_DATA
  if (logged.id !== state.record.id && logged.id !== state.bid?.record.id) return NO_DATA
  if (logged.active.id !== site) return [logged.epoch, 0, logged.seal === undefined ? 0 : 1]
  if (set?.origin === logged.charter.origin) return [logged.epoch, dataEpoch && set.generation, dataEpoch]
  return state.rank[0] === logged.epoch ? state.rank : [logged.epoch, 0, 0]
}

/**
 * The record that this server must obey. A record that our own sync set has logged takes effect at once,
 * before it is known to be committed. Otherwise we could serve a write after a seal that is then committed.
 */
export function latestOf({ logged, set, state }: Pick<Facts, 'logged' | 'set' | 'state'>): SiteRecord | null {
  const known = state?.record ?? null
  if (logged === null || logged.charter.origin !== set?.origin) return known
  return known?.id === logged.id && supersedes(known, logged) ? known : logged
}

/**
 * Our member record, if the site that has replaced ours knows only an older one. Greetings carry it there.
 * Otherwise a server that we had removed just before the promotion would be a voter again.
 */
export function unknownMembers({ deployment, state }: Facts): DeploymentRecord | undefined {
  const isReplaced = state?.role === 'deposed' || state?.role === 'standby'
  return isReplaced && overrides(deployment, state.record.standby) ? deployment! : undefined
}

/**
 * Whether a site's own member record should replace the copy in the site record. Both sites may have raised
 * the version independently, so an equal version with other members counts too.
 */
export function overrides(own: DeploymentRecord | null | undefined, kept: DeploymentRecord | null): boolean {
  if (!own || own.id !== kept?.id || isLater(kept, own)) return false
  return isLater(own, kept) || jsonOf(own.members) !== jsonOf(kept.members)
}

export function isSameEpoch(a: SiteRecord | null | undefined, b: SiteRecord): boolean {
  return a?.id === b.id && compareEpochs(a, b) === 0
}

export function isActivePrimary({ isLeader, logged, state }: Facts): boolean {
  return isLeader && state?.role === 'active' && isSameEpoch(logged, state.record)
}

/** The greeting of the active site's primary. If two servers claim that, the one elected later counts. */
export function primaryOf({ heard, state }: Facts): (Greeting & { readonly lead: Lead }) | undefined {
  if (state === undefined) return undefined
  return heard
    .filter((each): each is Greeting & { lead: Lead } => each.lead !== undefined)
    .filter(({ from, record }) => from.host !== '' && isSameEpoch(record, state.record))
    .sort((a, b) => b.lead.generation - a.lead.generation || b.lead.epoch - a.lead.epoch)[0]
}

export function serversOf({ heard }: Facts, site: string): Greeting[] {
  return heard.filter(({ deployment, isLoading }) => deployment === site && !isLoading)
}

/** Whether the member has sent one of them. The address counts too, since a wiped server has a new ID. */
export function isHeardIn(greetings: readonly Greeting[], member: Member | DeploymentMember): boolean {
  return greetings.some(({ from }) => from.id === member.id || sameAddress(from, member))
}

/** The other site's member record; undefined if the record has no standby, or does not name `site`. */
export function partnerIn(record: SiteRecord | null | undefined, site: string): DeploymentRecord | undefined {
  if (!record?.standby) return undefined
  return record.active.id === site ? record.standby : record.standby.id === site ? record.active : undefined
}
