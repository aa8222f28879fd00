/**
 * Guards for a site that comes back after an absence (`facts.ts` explains the terms).
 * - After a restart, the active site must not serve until it knows that the other was not promoted meanwhile.
 * - A site may lose all disks, and be founded again under the same ID. Its old standby still greets it with
 *   the record of the former deployment, the *predecessor*. That record must not stop the new deployment, and
 *   the new, empty deployment must not overwrite the standby's data.
 */

import { type DeploymentRecord, votersOf } from '../../../shared/replication/deployment.ts'
import { isForced, recordOfSite, type SiteRecord, supersedes } from '../../../shared/replication/sites.ts'
import { isAmong } from '../../deployment/changes.ts'
import { nameOf } from '../../peers/address.ts'
import { type Facts, type Greeting, isHeardIn, latestOf, partnerIn, serversOf } from './facts.ts'

/** Whether the greetings come from a majority of that site's voters. */
export function areMost(greetings: readonly Greeting[], site: DeploymentRecord): boolean {
  const voters = votersOf(site)
  return 2 * voters.filter(each => isHeardIn(greetings, each)).length > voters.length
}

/** The outcome of the greetings that this server has sent to the other site's voters since its start. */
export interface Asking {
  /** Each voter has answered or failed to, or the time for that is up. */
  readonly isOver: boolean
  /** A voter has answered with an error. */
  readonly isRefused: boolean
}

/**
 * Whether we know that the other site was not promoted while we were down. A promotion needs a majority of
 * its voters, so a majority must have answered without a later epoch or a bid for one. Silence and errors
 * prove nothing: that site may be serving behind a partition.
 */
export function hasCertainty(facts: Facts, { isOver, isRefused }: Asking): boolean {
  const { heard, isLeader, site } = facts
  const ours = latestOf(facts)
  const other = partnerIn(ours, site)
  const isOfPair = ({ record }: Greeting): boolean => record !== null && record.id === ours?.id
  const sure = serversOf(facts, site).filter(each => each.isSure && isOfPair(each))
  // We take the word of a server of our site that knows already, but only of a listed one. Nobody greets a
  // removed server, so it may have missed a promotion.
  const { members = [] } = facts.deployment ?? (ours && recordOfSite(ours, site)) ?? {}
  if (members.some(each => isHeardIn(sure, each))) return true
  // We know of no standby, but may have been down when one was paired. Only a leader's log is sure to say so.
  if (ours === null || other === undefined) return isLeader
  const answers = heard.filter(({ deployment, record }) => deployment === other.id && record !== null)
  const agreeing = answers.filter(
    each => isOfPair(each) && recordOfSite(each.record!, site) && (each.bid?.record.epoch ?? 0) <= ours.epoch,
  )
  // The exception: the operator has promoted us by force, and the other site has not been seen since. If we
  // waited for it, each restart during its outage would stop this site too.
  const isAlone = isLeader && isForced(ours) && ours.metIn !== ours.epoch
  return isOver && (areMost(agreeing, other) || (isAlone && !isRefused && agreeing.length === answers.length))
}

/**
 * Whether the record describes an earlier deployment with our ID, which lost its disks before ours was
 * founded. Such a record knows neither our sync set nor our member ID.
 */
export function isOfPredecessor(facts: Facts, record: SiteRecord): boolean {
  const { deployment, logged, self, set, site, state } = facts
  // A founding gives a server the member record first, and the sync set a moment later. A greeting that
  // arrives in between must not break it up.
  const isFounder = facts.isFounder || (logged === null && isAmong(deployment?.members ?? [], self))
  if (state !== undefined || (set === null ? !isFounder : set.origin === record.charter.origin)) return false
  const isOurLog = logged?.id === record.id && logged.charter.origin === set?.origin
  const isListed = isAmong(recordOfSite(record, site)?.members ?? [], self)
  return !isListed && !(isOurLog && (record.active.id !== site || supersedes(record, logged)))
}

/**
 * Whether we must forget our site record to let a founding finish. This is the sequence:
 * - Our site has lost its disks, and the operator founds it again on the primary.
 * - Just before the new member record reaches this replica, the old standby greets it. The replica is still
 *   empty, so it saves the predecessor's site record.
 * - A server with a site record joins only the sync set of that record. So it would refuse the new one, and
 *   the founding would wait for it forever.
 */
export function isMisledFounder(facts: Facts): boolean {
  const { heard, link, set, state } = facts
  if (state?.role !== 'active' || set !== null || state.left.length > 0) return false
  if (!facts.isFounder || !link.isUp || heard.some(({ lead }) => lead)) return false
  return isOfPredecessor({ ...facts, state: undefined }, state.record)
}

/**
 * The error for DEPLOYMENT FOUND on a server whose site record has a standby, or null. That standby may have
 * the only copy of the data, and should be promoted instead. The operator may give it up with ACCEPT-LOSS,
 * unless one of its voters answers and has data.
 */
export function refuseFounding(facts: Facts, acceptsLoss: boolean, { isOver }: Asking): string | null {
  const { left, record, role } = facts.state!
  const paired = 'ERR the deployment is founded already: it is one of two sites'
  const refusal = `${paired}. If this one has lost its data, run "holdfast site promote --force" on the other`
  const isNew =
    facts.set === null &&
    left.length === 0 &&
    isOfPredecessor({ ...facts, isFounder: true, state: undefined }, record)
  if (role !== 'active' || !isNew)
    return `${refusal}. If both have, stop all servers, and start these with empty directories`
  const holders = facts.heard.filter(({ isLoading, rank }) => isLoading || rank[0] > 0)
  const voters = votersOf(record.standby!).filter(each => isHeardIn(holders, each))
  const remedy = 'run "holdfast members found --accept-loss"'
  if (voters.length > 0)
    return `${refusal}. To go on without its data, stop ${voters.map(nameOf).join(', ')} and ${remedy}`
  if (!acceptsLoss) return `${refusal}. If that is gone, ${remedy}`
  return isOver ? null : 'TRYAGAIN this server still asks whether the standby has the data'
}

/**
 * The latest record of a standby that still follows our predecessor. A majority of its voters must show one,
 * without a bid, so that we know that it has not been promoted.
 */
export function orphanedRecord(facts: Facts): SiteRecord | undefined {
  const orphans = facts.heard.filter(
    ({ bid, record }) => record?.active.id === facts.site && !bid && isOfPredecessor(facts, record),
  )
  const [latest] = orphans.map(({ record }) => record!).sort((a, b) => (supersedes(a, b) ? -1 : 1))
  return latest?.standby && areMost(orphans, latest.standby) ? latest : undefined
}
