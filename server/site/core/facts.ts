/** What goes into the decisions about sites, what comes out, and the plain conclusions from it. */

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

const lead = record({
  generation: count,
  epoch: count,
  replid: id,
  lag,
  /** While it writes a snapshot for the standby. */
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
  /** While it loads, or refuses our login, only the record and the bid count. */
  isLoading: flag,
  /** See `Facts`. */
  isSure: flag,
  rank,
  /** The end of its log; of the primary, the commit offset. */
  offset: count,
  isLinkUp: flag,
  /** See `SyncTurn`. */
  claimsTurn: optional(flag),
  /** Only of the active site's primary. */
  lead: optional(lead),
})
export interface Greeting extends Infer<typeof greeting> {}

export interface Facts {
  /** `deployment-id`, and that deployment's record; on a primary only once that is confirmed. */
  readonly site: string
  readonly deployment: DeploymentRecord | null
  /** That record, confirmed or not, is the first of a founding, and lists this server. */
  readonly isFounder: boolean
  readonly self: Member
  readonly state: SiteState | undefined
  /** For how long it has had its role and its bid. */
  readonly roleMs: number
  /** Since its start it has learned that the other site had not taken over unheard. */
  readonly isSure: boolean
  /** The last greetings of the servers that are up. */
  readonly heard: readonly Greeting[]

  /** The record in the data; whether that is on this server's disk; and, on a leader, committed. */
  readonly logged: SiteRecord | null
  readonly isSynced: boolean
  readonly isCommitted: boolean
  readonly end: number
  readonly branches: readonly Branch[]
  /** The data has neither keys nor functions; it lacks nothing of its log. */
  readonly isEmpty: boolean
  readonly isWhole: boolean

  /** The sync set if one governs, and this server's standing there. */
  readonly set: SyncSet | null
  readonly dataEpoch: number
  readonly isIntact: boolean
  /** It has the lease, and its first entry is committed. */
  readonly isLeader: boolean
  /** It leads, or backs a leader or a candidate that a majority has admitted. */
  readonly isBacking: boolean
  /** It does none of that, and does not stand for election. */
  readonly isIdle: boolean
  readonly mayAppend: boolean
  /** `replica-priority`. */
  readonly priority: number

  /** On a replica. `replid` is the stream for which it was pointed there. */
  readonly link: Address & { readonly isUp: boolean; readonly silentMs: number; readonly replid: string }
}

export type Action =
  /** Saves the state; `leave` gives up the sync set with it, and `enter` takes another. */
  | { type: 'note' | 'leave'; state: SiteState }
  | { type: 'enter'; state: SiteState; set: SyncSet; hasData: boolean }
  /** Drops the state. */
  | { type: 'forget' }
  | { type: 'log'; record: SiteRecord }
  | { type: 'follow'; address: Address; replid: string }
  /** Writes the log from that offset on to a file; all the data for -1. */
  | { type: 'keep'; fork: number }
  | { type: 'stand' | 'sync' }

export const NO_DATA: Rank = [0, 0, 0]

export function compareRanks(a: Rank, b: Rank): number {
  return a[0] - b[0] || a[1] - b[1] || a[2] - b[2]
}

/** A standby has only committed bytes, so its logs are prefixes of each other. A member's may not be. */
export function rankOf({ dataEpoch, isWhole, logged, set, site, state }: Facts): Rank {
  if (logged === null || state === undefined || !isWhole) return NO_DATA
  if (logged.id !== state.record.id && logged.id !== state.bid?.record.id) return NO_DATA
  if (logged.active.id !== site) return [logged.epoch, 0, logged.seal === undefined ? 0 : 1]
  if (set?.origin === logged.charter.origin) return [logged.epoch, dataEpoch && set.generation, dataEpoch]
  return state.rank[0] === logged.epoch ? state.rank : [logged.epoch, 0, 0]
}

/** The record that binds a member: its log may be ahead of what is known to be committed. */
export function latestOf({ logged, set, state }: Pick<Facts, 'logged' | 'set' | 'state'>): SiteRecord | null {
  const known = state?.record ?? null
  if (logged === null || logged.charter.origin !== set?.origin) return known
  return known?.id === logged.id && supersedes(known, logged) ? known : logged
}

/** What a site has changed about its members after the last version that the site which replaced it got. */
export function unknownMembers({ deployment, state }: Facts): DeploymentRecord | undefined {
  const isReplaced = state?.role === 'deposed' || state?.role === 'standby'
  return isReplaced && overrides(deployment, state.record.standby) ? deployment! : undefined
}

/** Both sites may have raised the version, so an equal one with other members counts too. */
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

/** The greeting of the active site's primary. */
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

/** A server that has lost its disk has a new ID at the same address. */
export function isHeardIn(greetings: readonly Greeting[], member: Member | DeploymentMember): boolean {
  return greetings.some(({ from }) => from.id === member.id || sameAddress(from, member))
}

/** The other site, if the record pairs this one. */
export function partnerIn(record: SiteRecord | null | undefined, site: string): DeploymentRecord | undefined {
  if (!record?.standby) return undefined
  return record.active.id === site ? record.standby : record.standby.id === site ? record.active : undefined
}
