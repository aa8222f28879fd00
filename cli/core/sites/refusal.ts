/**
 * The sentinels of a site that is not active name the other site's primary. A tool that changes a primary or
 * its data must not follow them there unnoticed.
 */
import { hasOwnPrimary, type SiteRole } from '../../../shared/replication/sites.ts'
import type { Server, Site, Watch } from '../deployment/model.ts'
import { Mistake } from '../errors/mistake.ts'
import type { Operation } from '../operation/operation.ts'
import { STANDING } from './words.ts'

/**
 * @param role a sentinel's `site-role`, or a server's `site_role`
 * @param what the subject of a sentence
 */
export function expectOwnPrimary(role: string | undefined, what: string): void {
  if (hasOwnPrimary(role)) return
  const way =
    role === 'standby'
      ? ' Aim it at the other site, or make this one active: see "holdfast site --help".'
      : ''
  throw new Mistake(`${what} needs the active site, and this site ${STANDING[role as SiteRole]}.${way}`)
}

export interface ActiveSite extends Site {
  readonly watch: Watch
  readonly primary: Server
}

/** Surveys the target for a job that needs its sentinels and its own primary. */
export async function activeSite(op: Operation, what: string): Promise<ActiveSite> {
  const site = await op.site()
  if (site.watch === null) throw site.sentinels[0]!.answer
  expectOwnPrimary(site.watch.newest.primary['site-role'], what)
  return site as ActiveSite
}
