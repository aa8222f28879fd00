/**
 * A deployment as one of two sites, for `status` and the page. The primary that a standby's sentinels name
 * belongs to the other site, so it is neither a member nor judged here.
 */
import { hasOwnPrimary, readSiteRecord, type SiteRole } from '../replication/sites.ts'
import { answerOf, type Observation } from './observation.ts'
import { OF_SITES } from './site-conditions.ts'
import type { Problem } from './verdict.ts'
import { size } from './words.ts'

export interface SiteRow {
  readonly role: SiteRole
  readonly epoch: number
  /** The other site's `deployment-id`. */
  readonly partner: string
  /** The standby's; null if no server of this site tells. */
  readonly lag: { readonly seconds: number; readonly bytes: number } | null
}

export function isPassive({ newest }: Observation): boolean {
  return !hasOwnPrimary(newest.primary['site-role'])
}

/** The servers of this site. */
export function ownServers<T extends Observation>(seen: T): T['servers'] {
  return seen.servers.slice(isPassive(seen) ? 1 : 0)
}

/** Null without a second site. */
export function siteRow(seen: Observation): SiteRow | null {
  const { primary } = seen.newest
  const infos = ownServers(seen)
    .map(answerOf)
    .filter(info => info !== null)
  const info = infos.find(each => each.site_primary) ?? infos.find(each => each.site_role)
  const role = primary['site-role'] as SiteRole | undefined
  const partner = role === 'detached' ? readSiteRecord(info?.site_record)?.active.id : primary['site-partner']
  if (role === undefined || partner === undefined) return null
  const lag = info && { seconds: Number(info.site_lag_seconds), bytes: Number(info.site_lag_bytes) }
  return { role, epoch: Number(primary['site-epoch']), partner, lag: lag ?? null }
}

export function describeLag(seconds: number, bytes: number): string {
  return `${seconds.toFixed(seconds < 10 ? 1 : 0)} s and ${size(bytes)} behind`
}

export function describeSite({ lag, partner, role }: SiteRow): string {
  const behind = lag === null ? '' : `, ${describeLag(lag.seconds, lag.bytes)}`
  if (role === 'active') return `active, with the standby ${partner}${behind}`
  return role === 'standby' ? `the standby of ${partner}${behind}` : `${role}; the other site is ${partner}`
}

/** Several servers report a condition of their site, and it is the reason why their links are down. */
export function oncePerSite(problems: readonly Problem[]): Problem[] {
  const isOfSite = ({ code }: Problem): boolean => code in OF_SITES
  const explained = problems.filter(each => isOfSite(each) && each.severity === 'critical')
  return problems.filter(each =>
    isOfSite(each)
      ? each === problems.find(({ code }) => code === each.code)
      : each.code !== 'link-down' || !explained.some(({ address }) => address === each.address),
  )
}
