/** What a server remembers of two sites. It is saved in one piece with the sync set that it permits. */
import type { SiteRecord, SiteRole } from '../../../shared/replication/sites.ts'
import type { Member } from '../sync-set.ts'

/** A log's site epoch, and how far it has come in that. Offsets compare only among logs of one rank. */
export type Rank = readonly [epoch: number, generation: number, dataEpoch: number]

/** An attempt of a site to become the active one. */
export interface Bid {
  /** What the first leader logs. */
  readonly record: SiteRecord
  readonly members: readonly Member[]
  /** That leader's data must have at least this. */
  readonly rank: Rank
}

export interface SiteState {
  readonly role: Exclude<SiteRole, 'sealed'>
  /** The latest that is known to be committed. */
  readonly record: SiteRecord
  /** Of a candidate. */
  readonly bid?: Bid | undefined
  /** Of the data when this server last left a sync set, and the origins of the last sets that it has left. */
  readonly rank: Rank
  readonly left: readonly string[]
  /** The file with what only this server had, percent-encoded: '' for nothing, undefined until known. */
  readonly lost?: string | undefined
}

/** Whether its site has no sync set at present. */
export function isPassive(site: SiteState | undefined): boolean {
  return site !== undefined && site.role !== 'active' && site.role !== 'candidate'
}

/** False again for an active site that has detached its standby. */
export function isPaired(site: SiteState | undefined): site is SiteState {
  return site !== undefined && (site.role !== 'active' || site.record.standby !== null)
}
