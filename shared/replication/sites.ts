/**
 * The record of two deployments of which one follows the other (docs/internals/sites.md). The active site's
 * primary logs each version, and servers tell each other the latest committed one.
 */

import { DEPLOYMENT_ID, type DeploymentRecord, deploymentRecord } from './deployment.ts'
import { count, type Infer, id, matching, oneOf, optional, orNull, readerOf, record } from './schema.ts'

/** What the first sync set of a site epoch is made from. Its members are the voters of the site. */
const charter = record({
  /** The ID and the origin of that set. */
  origin: id,
  generation: count,
  mode: oneOf(['optional', 'receipt', 'durable', 'fsync']),
  leaseMs: count,
  /** What the resume tokens of proxies call that set. A switch keeps the name, because it loses nothing. */
  ticket: id,
})

export const siteRecord = record({
  /** Random, and the same in all versions. */
  id,
  /** Rises with each switch and each forced promotion. */
  epoch: count,
  /** Rises with each change. */
  version: count,
  charter,
  active: deploymentRecord,
  /** Null after SITE DETACH. */
  standby: orNull(deploymentRecord),
  /** The active site has stopped for a switch, and the standby goes on with this charter. */
  seal: optional(charter),
  /** The latest forced promotion: its epoch, its site, and the histories that its log shared then. */
  forced: optional(
    record({ epoch: count, site: matching(DEPLOYMENT_ID), branches: matching(/^[0-9a-f:,]{0,1024}$/) }),
  ),
  /** The last epoch of a forced promotion in which most voters of the other site have been back. */
  metIn: optional(count),
  /** How many standbys have joined after a detach. */
  pairings: optional(count),
})
export interface SiteRecord extends Infer<typeof siteRecord> {}

/**
 * INFO's `site_role`.
 * - `active`: its site takes the writes.
 * - `sealed`: its site has stopped for a switch, and waits for the other to take over.
 * - `standby`: it follows the active site's primary, and is in no sync set.
 * - `candidate`: its site is taking over, and elects a primary.
 * - `deposed`: it may have writes that the active site lacks. It serves and follows nobody until SITE REJOIN.
 * - `detached`: the active site no longer feeds it.
 */
export const SITE_ROLES = ['active', 'sealed', 'standby', 'candidate', 'deposed', 'detached'] as const
export type SiteRole = (typeof SITE_ROLES)[number]

/** True also without a second site. */
export function hasOwnPrimary(role: string | null | undefined): boolean {
  return !role || role === 'active' || role === 'sealed'
}

/** From INFO's `site_record`, for example. Null if the text is no record. */
export const readSiteRecord: (text: string | undefined) => SiteRecord | null = readerOf(siteRecord)

/** Above 0 if `a` is of a later site epoch. Two forced promotions can have one number; the origin decides. */
export function compareEpochs(a: SiteRecord, b: SiteRecord): number {
  const [x, y] = [a.charter.origin, b.charter.origin]
  return a.epoch - b.epoch || Number(x > y) - Number(x < y)
}

export function supersedes(a: SiteRecord, b: SiteRecord): boolean {
  return (compareEpochs(a, b) || a.version - b.version) > 0
}

/** Whether its site epoch has begun by a forced promotion. */
export function isForced({ epoch, forced }: SiteRecord): boolean {
  return forced?.epoch === epoch
}

export function recordOfSite({ active, standby }: SiteRecord, site: string): DeploymentRecord | undefined {
  return [active, standby].find(each => each?.id === site) ?? undefined
}

/** Whether `theirs` is the work of a site that `ours` has detached, and that was promoted without knowing. */
export function disowns(ours: SiteRecord, theirs: SiteRecord, site: string): boolean {
  const later = (theirs.pairings ?? 0) - (ours.pairings ?? 0)
  if (!recordOfSite(ours, site)) return false
  // A new standby may have the ID of the detached one.
  return recordOfSite(ours, theirs.active.id) ? later < 0 : later <= 0 || !recordOfSite(theirs, site)
}
