/** Whether a site has taken up its role. Each function returns what is still missing, or null. */

import { names, serves } from '../../core/deployment/model.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { nameOf, silenceOf, troubleOf } from '../../core/operation/refusal.ts'
import {
  answeringIn,
  type FoundedSite,
  follows,
  leaderOf,
  mostVoters,
  silentIn,
  troubleIn,
} from '../../core/sites/pair.ts'
import { sentinelsIn } from '../members/settle.ts'
import { lackOfLink } from '../members/site-link.ts'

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
