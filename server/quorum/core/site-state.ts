/**
 * What a server remembers when its deployment is one of two sites (server/site). It is in the same file as
 * the sync set, because only an active site may have a set, and a crash must not separate the two.
 */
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

/**
 * Orders the logs of two sites: by site epoch, generation of the set, and epoch. Offsets are comparable only
 * between logs of equal rank.
 */
export type Rank = readonly [epoch: number, generation: number, dataEpoch: number]
export const rank: Schema<Rank> = assumed(record({ 0: count, 1: count, 2: count }))

/** An attempt of a site to become the active one. */
export const bid = record({
  /** The record of the sites that its first leader will log. */
  record: siteRecord,
  members: listOf(member),
  /** That leader's log must have at least this rank. */
  rank,
})
export interface Bid extends Infer<typeof bid> {}

export const siteState = record({
  role: assumed<Exclude<SiteRole, 'sealed'>>(oneOf(SITE_ROLES)),
  /** The latest record of the sites that is known to be committed. */
  record: siteRecord,
  /** Set while the site is trying to become the active one. */
  bid: optional(bid),
  /** The rank of the log when this server last left a sync set. */
  rank,
  /** The origins of the last sets that it has left. */
  left: listOf(id),
  /**
   * After the other site has taken over by force: the file with the writes that only this server had,
   * percent-encoded. It is '' if there were none, and undefined until that is known.
   */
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
