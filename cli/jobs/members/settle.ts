/** Whether the record has taken effect. Each function returns what is still missing, or null. */

import { hasFlag } from '../../../shared/health/fields.ts'
import {
  type DeploymentMember,
  isLater,
  membersOf,
  votersOf,
} from '../../../shared/replication/deployment.ts'
import {
  answers,
  type Contact,
  entryOf,
  isFedBy,
  listedIn,
  type Member,
  memberAt,
  names,
  type Sentinel,
  type Shard,
} from '../../core/deployment/model.ts'
import { nameOf } from '../../core/operation/refusal.ts'
import type { Edit } from './steps.ts'

export function lackOfPrimary({ acting: primary }: Shard): string {
  if (primary === null) return 'no primary answers; "holdfast status" shows why'
  return `${nameOf(primary)} has not confirmed the record. ${primary.info!.quorum?.trouble ?? ''}`
}

/** The listed sentinels that answer, and are of this deployment or of none yet. */
export function sentinelsIn(now: Shard): Sentinel[] {
  return listedIn(now, 'sentinel').filter(answers)
}

/** A sentinel that is not among `staying` may be broken, so it is waited for only to make a majority. */
export function lackInSentinels(now: Shard, staying: readonly DeploymentMember[]): string | null {
  const lackIn = (sentinel: Member): string | null => {
    if (now.acting !== null && !names(sentinel, now.acting)) return 'names another primary'
    if (hasFlag(sentinel.row!, 'failover_in_progress')) return 'runs a failover'
    if (sentinel.isOutdated) return null
    return sentinel.record === null || isLater(now.record!, sentinel.record) ? 'lacks the record' : null
  }
  const answering = sentinelsIn(now)
  const behind = answering.filter(lackIn)
  const hasMajority = 2 * (answering.length - behind.length) > membersOf(now.record!, 'sentinel').length
  const awaited = behind.find(sentinel => !hasMajority || entryOf(staying, sentinel))
  return awaited === undefined ? null : `${nameOf(awaited)} ${lackIn(awaited)}`
}

/** Of the voters that follow the primary. A standby has none. */
export function lackInServers(now: Shard): string | null {
  const [primary, record] = [now.acting, now.record!]
  if (primary === null) return null
  const voters = votersOf(record)
  const following = voters.map(voter => memberAt(now, voter)).filter(voter => isFedBy(voter, primary))
  const behind = following.find(voter => voter.record === null || isLater(record, voter.record))
  if (behind !== undefined) return `${nameOf(behind)} lacks the record`
  const { quorum } = primary.info!
  if (!quorum?.isLeader) return null
  const set = quorum.members
  const outside = following.find(
    voter => !set.some(({ id, state }) => id === voter.memberId && state !== 'syncing'),
  )
  if (outside !== undefined) return `${nameOf(outside)} is not yet in the sync set`
  // A learner that was promoted by hand is a member for as long as it leads.
  const surplus = set.find(({ id }) => id !== primary.memberId && !voters.some(voter => voter.id === id))
  return surplus === undefined ? null : `${surplus.address} is still in the sync set`
}

/** As the sentinels hear it. */
export function proxyState({ proxies }: Shard, proxy: Contact): string {
  return entryOf(proxies, proxy)?.row?.state?.replace(/^(ok|drained)$/, 'up') ?? 'down'
}

/** Proxies are listed without waiting, but one that runs leaves only when those that come are ready. */
export function lackOfRelief(now: Shard, { act, member }: Edit, coming: readonly Contact[]): string | null {
  if (act !== 'remove' || member.kind !== 'proxy' || memberAt(now, member).row?.state === 'down') return null
  const awaited = coming.find(proxy => proxyState(now, proxy) !== 'up')
  return awaited ? `${nameOf(member)} stays until the sentinels hear that ${nameOf(awaited)} is ready` : null
}
