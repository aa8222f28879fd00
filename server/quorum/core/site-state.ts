/** What a server remembers of two sites. It is saved in one piece with the sync set that it permits. */
import {
  anyString,
  assumed,
  count,
  type Infer,
  id,
  listOf,
  oneOf,
  optional,
  record,
  type Schema,
} from '../../../shared/replication/schema.ts'
import { SITE_ROLES, type SiteRole, siteRecord } from '../../../shared/replication/sites.ts'
import { member } from '../sync-set.ts'

/** A log's site epoch, and how far it has come in that. Offsets compare only among logs of one rank. */
export type Rank = readonly [epoch: number, generation: number, dataEpoch: number]
export const rank: Schema<Rank> = assumed(record({ 0: count, 1: count, 2: count }))

/** An attempt of a site to become the active one. */
export const bid = record({
  /** What the first leader logs. */
  record: siteRecord,
  members: listOf(member),
  /** That leader's data must have at least this. */
  rank,
})
export interface Bid extends Infer<typeof bid> {}

export const siteState = record({
  role: assumed<Exclude<SiteRole, 'sealed'>>(oneOf(SITE_ROLES)),
  /** The latest that is known to be committed. */
  record: siteRecord,
  /** Of a candidate. */
  bid: optional(bid),
  /** Of the data when this server last left a sync set, and the origins of the last sets that it has left. */
  rank,
  left: listOf(id),
  /** The file with what only this server had, percent-encoded: '' for nothing, undefined until known. */
  lost: optional(anyString),
})
export interface SiteState extends Infer<typeof siteState> {}

/** Whether its site has no sync set at present. */
export function isPassive(site: SiteState | undefined): boolean {
  return site !== undefined && site.role !== 'active' && site.role !== 'candidate'
}

/** False again for an active site that has detached its standby. */
export function isPaired(site: SiteState | undefined): site is SiteState {
  return site !== undefined && (site.role !== 'active' || site.record.standby !== null)
}
