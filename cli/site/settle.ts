/** Whether a site has taken up its role. Each function returns what is still missing, or null. */

import { names, serves } from '../deployment/model.ts'
import { lackOfLink } from '../members/site-link.ts'
import { sentinelsIn } from '../members/settle.ts'
import type { Operation } from '../operation/operation.ts'
import { nameOf, silenceOf, troubleOf } from '../operation/refusal.ts'
import { answeringIn, type FoundedSite, follows, leaderOf, mostVoters, silentIn, troubleIn } from './pair.ts'

/** It has a primary, and the sentinels that answer name it. */
export function lackOfService(site: FoundedSite): string | null {
  const primary = leaderOf(site)
  if (primary?.info?.site?.role !== 'active') return `this site has no primary yet. ${troubleIn(site)}`
  if (!serves(primary)) return `this site does not serve yet. ${troubleOf(primary)}`
  const behind = sentinelsIn(site).find(each => each.deployment && !names(each, primary))
  return behind === undefined ? null : `${nameOf(behind)} does not name the new primary yet`
}

/** The servers that answer follow the active primary, and most voters are among them. */
export function lackOfFollowers(op: Operation, site: FoundedSite): string | null {
  const lack = answeringIn(site)
    .map(server => lackOfLink(op, server))
    .find(Boolean)
  if (lack) return lack
  return mostVoters(site, follows) ? null : silenceOf(silentIn(site)[0]!)
}
