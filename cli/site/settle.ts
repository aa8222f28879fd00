/** Whether a site has taken up its role. Each function returns what is still missing, or null. */

import { membersOf } from '../../shared/replication/deployment.ts'
import { loadingOf, silenceOf } from '../members/enlist.ts'
import type { Errand } from '../members/errand.ts'
import { names, question, type Seen } from '../members/look.ts'
import { nameOf } from '../members/venue.ts'
import { count } from '../tools/output.ts'
import { follows, mostVoters, type Site, troubleOf } from './look.ts'

/** It has a primary, and the sentinels that answer name it. */
export async function lackOfService(errand: Errand, site: Site): Promise<string | null> {
  const { primary, record, answering } = site
  if (primary?.fields?.site_role !== 'active')
    return `this site has no primary yet. ${troubleOf(...answering)}`
  if (primary.fields.site_doubt) return `this site does not serve yet. ${troubleOf(primary)}`
  const sentinels = await Promise.all(membersOf(record, 'sentinel').map(each => question(errand, each)))
  const behind = sentinels.find(each => each.deployment === record.id && !names(each, primary))
  return behind === undefined ? null : `${nameOf(behind)} does not name the new primary yet`
}

/** The servers that answer follow the active primary, and most voters are among them. */
export function lackOfFollowers(errand: Errand, site: Site): string | null {
  const lack = site.answering.map(server => lackOfLink(errand, server)).find(Boolean)
  if (lack) return lack
  return mostVoters(site, follows) ? null : silenceOf(site.servers.find(({ fields }) => fields === null)!)
}

export function lackOfLink(errand: Errand, server: Seen): string | null {
  if (server.fields === null) return silenceOf(server)
  if (follows(server)) return null
  return (
    loadingOf(errand, server) ??
    snapshotFor(errand, server) ??
    `${nameOf(server)} does not follow the active site. ${troubleOf(server)}`
  )
}

function snapshotFor(errand: Errand, { fields }: Seen): string | null {
  const keys = Number(fields!.site_snapshot_keys)
  if (!keys) return null
  errand.advance(`a snapshot at ${fields!.site_primary}`, keys)
  return `the active primary is writing a snapshot (${count(keys, 'key')})`
}
