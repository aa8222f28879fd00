/*
 * What our site is to the other of a pair, and what a server is to our site. A site without a primary of its
 * own is *passive*. All its servers are then our replicas, and our primary is a *remote* one, of the other
 * site, which gets nothing but PING and INFO.
 */
import {
  compareEpochs,
  hasOwnPrimary,
  readSiteRecord,
  SITE_ROLES,
  type SiteRole,
} from '../../../shared/replication/sites.ts'
import { hasCurrentInfo, sameAddress, serversOf } from '../state.ts'
import type { Instance, Master, SentinelState, SiteReport } from '../types.ts'

const WHY_PASSIVE: Partial<Record<SiteRole, string>> = {
  standby: 'is a standby: "holdfast site switch" makes it the active one',
  candidate: 'is taking over: its servers elect their primary',
  deposed: 'is deposed: "holdfast site rejoin" makes it the standby',
  detached: 'is detached: "holdfast site promote --force" makes it independent',
}

export function isPassive({ site }: Master): boolean {
  return !hasOwnPrimary(site?.role)
}

export function whyPassive({ site }: Master): string {
  return `This site ${WHY_PASSIVE[site!.role]}`
}

/** From the `site_` fields of an INFO; null if the server is not paired. */
export function siteReport(
  fields: Readonly<Record<string, string>>,
  before: SiteReport | null,
  now: number,
): SiteReport | null {
  const role = SITE_ROLES.find(each => each === fields.site_role)
  const record = readSiteRecord(fields.site_record)
  if (role === undefined || record === null) return null
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(fields.site_primary ?? '') ?? []
  const report = { role, record, isWaiting: fields.site_doubt === 'unanswered' }
  if (host === undefined) return { ...report, primary: null }
  const isSame = before?.primary?.host === host && before.primary.port === Number(port)
  return { ...report, primary: isSame ? before.primary : { host, port: Number(port), since: now } }
}

/** Whether it has heard of our site epoch. */
export function isInformed({ site }: Master, { site: theirs }: Instance): boolean {
  return (
    site !== null && theirs?.record.id === site.record.id && compareEpochs(theirs.record, site.record) >= 0
  )
}

/** Whether it has no part in the sync set of our site epoch. The servers' own greetings will bring it in. */
export function isLeftOut(master: Master, server: Instance): boolean {
  if (master.site === null || server.site === null) return false
  const { role } = server.site
  // A candidate has the set before the record, and is judged by its generation.
  return role !== 'candidate' && !(hasOwnPrimary(role) && isInformed(master, server))
}

export function answers(server: Instance): boolean {
  return hasCurrentInfo(server) && !server.sdown
}

/** The active primary, by the word of the server of ours that has had news last. */
export function reportedPrimary(master: Master): SiteReport['primary'] {
  const reports = serversOf(master)
    .filter(each => !each.isRemote && answers(each) && isInformed(master, each))
    .flatMap(({ site }) => site!.primary ?? [])
  return reports.sort((a, b) => b.since - a.since)[0] ?? null
}

/** Whether clients are sent to our primary. A remote one's own word counts before that of our servers. */
export function namesPrimary(state: SentinelState, master: Master): boolean {
  if (!isPassive(master)) return true
  const { primary, site } = master
  if (!primary.isRemote || site!.role === 'candidate' || site!.role === 'detached') return false
  if (answers(primary))
    return (
      isInformed(master, primary) && hasOwnPrimary(primary.site!.role) && primary.roleReported === 'master'
    )
  const reported = reportedPrimary(master)
  return reported !== null && sameAddress(state, reported.host, reported.port, primary.host, primary.port)
}
