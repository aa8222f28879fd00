/** The role of a site, from the INFO of its servers. */
import { readSiteRecord, type SiteRecord, type SiteRole, supersedes } from '../../shared/replication/sites.ts'
import type { Fields } from '../tools/connect/fields.ts'

export interface Standing {
  /** The latest that any server has; null if they are not paired. */
  readonly pair: SiteRecord | null
  /** According to the servers that have `pair`. */
  readonly role: SiteRole | null
}

/** Where the servers of a site disagree, the first of these counts. */
const PRECEDENCE: readonly SiteRole[] = ['sealed', 'active', 'candidate', 'standby', 'deposed', 'detached']

/** @param servers of one site */
export function standingOf(servers: readonly (Fields | null)[]): Standing {
  const claims = servers.flatMap(fields => {
    const pair = readSiteRecord(fields?.site_record)
    return pair === null ? [] : [{ pair, role: fields!.site_role as SiteRole }]
  })
  const latest = claims.filter(({ pair }) => !claims.some(other => supersedes(other.pair, pair)))
  const [first] = latest.toSorted((a, b) => PRECEDENCE.indexOf(a.role) - PRECEDENCE.indexOf(b.role))
  return first ?? { pair: null, role: null }
}

/** Whether the primary among them has restarted with its site, and cannot tell if it may serve. */
export function isWaiting(...servers: readonly (Fields | null | undefined)[]): boolean {
  return servers.some(fields => fields?.site_doubt === 'unanswered')
}
