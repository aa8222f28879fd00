/**
 * What a server does next about its site (docs/internals/sites.md; `facts.ts` explains the terms). The
 * decision depends on the saved state, the data and the last greetings, and on no event. So a server that
 * restarts at any point goes on where it was.
 */

import { assert } from '../../../shared/bytes/assert.ts'
import { type DeploymentRecord, isLater } from '../../../shared/replication/deployment.ts'
import { isForced, type SiteRecord, supersedes } from '../../../shared/replication/sites.ts'
import { tracked } from '../../deployment/changes.ts'
import { isPassive, type SiteState } from '../../quorum/core/site-state.ts'
import { type Member, sameAddress } from '../../quorum/sync-set.ts'
import { betterBid, campaign, enter, forcedHere, hasDataFor, mayEnter, plannedBid } from './bids.ts'
import {
  type Action,
  type Facts,
  type Greeting,
  isSameEpoch,
  latestOf,
  overrides,
  primaryOf,
  serversOf,
} from './facts.ts'
import { correction, forkOf, isContested, learn, newsOf, roleIn } from './learning.ts'
import { areMost, isMisledFounder, orphanedRecord } from './returning.ts'

/** After a partition TCP may take long to recover, so a link that is silent for this long is opened again. */
const STUCK_MS = 5000

export function decide(facts: Facts): Action | null {
  const action = next(facts)
  if (action !== null) checkInvariants(facts, action)
  return action
}

function next(facts: Facts): Action | null {
  const { set, state } = facts
  const news = newsOf(facts)
  if (news !== undefined) return learn(facts, news)
  if (state === undefined) return succeed(facts)
  if (isMisledFounder(facts)) return { type: 'forget' }
  if (state.role === 'active') {
    if (state.record.standby === null) return set === null ? follow(facts) : null
    // Only a leader of our set can settle the contest. Sentinels that have heard of the other site's
    // promotion order no more elections here, so an idle member begins one itself.
    if (facts.isIdle && isContested(facts)) return { type: 'stand' }
    return set === null ? follow(facts) : maintain(facts, state.record)
  }
  const bid = betterBid(facts, state)
  if (bid !== undefined) return enter(facts, bid)
  if (state.role === 'candidate') return campaign(facts, state, state.bid!)
  if (state.role === 'deposed') return withdraw(facts, state)
  return state.role === 'standby' ? (takeOver(facts, state) ?? follow(facts)) : null
}

export function checkInvariants(facts: Facts, action: Action): void {
  const { isLeader, set, site, state } = facts
  assert(!isPassive(state) || set === null, 'a passive site has no sync set')
  if (action.type === 'log') {
    assert(isLeader && action.record.active.id === site, 'only the active primary changes the record')
    assert(action.record.charter.origin === set?.origin, 'a site epoch has one sync set')
    assert(!state?.bid || hasDataFor(facts, state.bid), 'a site takes over with the data that was chosen')
  }
  if (!('state' in action)) return
  const { bid, record, role } = action.state
  const isEarlier = state?.record.id === record.id && supersedes(state.record, record)
  assert(!isEarlier || record === correction(facts), 'no record is taken back')
  assert((role === 'candidate') === (bid !== undefined), 'a candidate has a bid, and nobody else')
  assert(role !== 'active' || record.active.id === site, 'a site is active only by a committed record')
}

/**
 * This site has lost all disks and was founded again, and its old standby still waits for the former
 * deployment. The new primary logs the standby's record as a forced promotion of this site. The standby is
 * then deposed and keeps its data for the operator, instead of being overwritten by a full sync.
 */
function succeed(facts: Facts): Action | null {
  const { deployment: active, isLeader, mayAppend } = facts
  const last = isLeader && mayAppend && latestOf(facts) === null ? orphanedRecord(facts) : undefined
  return last && active ? overrule(facts, { ...last, active }, charterOf(facts)) : null
}

/**
 * Logs a forced promotion of the site that is active already, which also lifts a seal. It skips an epoch,
 * because the standby may have seen that seal and begun the next one, and this record must outrank that.
 */
export function overrule(facts: Facts, last: SiteRecord, charter: SiteRecord['charter']): Action {
  const { epoch, version } = last
  const record = { ...last, epoch: epoch + 2, version: version + 1, charter, seal: undefined }
  return { type: 'log', record: forcedHere(facts, record) }
}

/**
 * On a standby: begins the election of a planned switch, once our log has reached the seal. The seal must be
 * on disk first. A candidate no longer replicates, so if a loss of power took the seal, it could neither get
 * it again nor win without it.
 */
function takeOver(facts: Facts, state: SiteState): Action | null {
  if (state.record.seal === undefined) return null
  const bid = plannedBid(state.record)
  if (!hasDataFor(facts, bid) || !mayEnter(state, bid)) return null
  return facts.isSynced ? enter(facts, bid) : { type: 'sync' }
}

/** Points this server at the active site's primary, unless it replicates from there already. */
function follow(facts: Facts): Action | null {
  const { end, link, state } = facts
  const primary = primaryOf(facts)
  if (primary === undefined || (state!.role === 'active' && link.isUp)) return null
  const isStuck = link.silentMs > STUCK_MS && (primary.offset > end || !link.isUp)
  const { replid } = primary.lead
  const isThere = sameAddress(link, primary.from) && link.replid === replid
  return isThere && !isStuck ? null : { type: 'follow', address: primary.from, replid }
}

/**
 * On a deposed server: first saves the writes that only it has. If its site has served clients, it then waits
 * for the operator's SITE REJOIN. A server that has merely missed a promotion rejoins by itself.
 */
function withdraw(facts: Facts, state: SiteState): Action | null {
  const { logged, site } = facts
  const { lost, record } = state
  if (lost === undefined) return { type: 'keep', fork: forkOf(facts, record) }
  const role = roleIn(record, site)
  const hasServed = logged?.id !== record.id || logged.active.id === site
  const rejoins = role === 'active' ? primaryOf(facts) !== undefined : lost === '' && !hasServed
  return rejoins || role === 'detached' ? { type: 'leave', state: { ...state, role } } : null
}

/**
 * On the active primary: logs a new site record when the members of either site or our sync set have changed.
 * It also logs the known record again if the data lacks it, as it may after QUORUM ACCEPT-LOSS.
 */
function maintain(facts: Facts, known: SiteRecord): Action | null {
  const { deployment, isCommitted, isLeader, logged, mayAppend, set } = facts
  if (!isLeader || set!.origin !== known.charter.origin) return null
  const record = latestOf(facts)!
  if (record !== logged) return mayAppend || record.seal ? { type: 'log', record } : null
  if (!isCommitted || !mayAppend || !isSameEpoch(record, known) || record.standby === null) return null
  const active = deployment !== null && isLater(deployment, record.active) ? deployment : record.active
  const answering = serversOf(facts, record.standby.id)
  const standby = withPresent(
    answering.reduce(withOwnChanges, record.standby),
    answering.map(({ from }) => from),
  )
  const informed = answering.filter(each => isSameEpoch(each.record, record))
  const metIn = isForced(record) && areMost(informed, standby) ? record.epoch : record.metIn
  const { generation, leaseMs, mode } = set!
  const { charter } = record
  const isCurrent = charter.generation === generation && charter.leaseMs === leaseMs && charter.mode === mode
  if (active === record.active && standby === record.standby && metIn === record.metIn && isCurrent)
    return null
  const changes = { active, standby, metIn, charter: charterOf(facts), version: record.version + 1 }
  return { type: 'log', record: { ...record, ...changes } }
}

/**
 * Takes over the changes that the standby made to its members while it was active. They must outlast the loss
 * of its last writes, because a server that it has removed may no longer exist.
 */
function withOwnChanges(kept: DeploymentRecord, { members }: Greeting): DeploymentRecord {
  if (!overrides(members, kept)) return kept
  return isLater(members!, kept) ? members! : { ...members!, version: kept.version + 1 }
}

/**
 * The charter of our present sync set. Its ticket, and so the proxies' resume tokens, lasts for one
 * generation.
 */
export function charterOf(facts: Pick<Facts, 'logged' | 'set' | 'state'>): SiteRecord['charter'] {
  const { generation, id, leaseMs, mode, origin } = facts.set!
  const last = latestOf(facts)?.charter
  assert(mode !== 'no', 'a set that governs has a mode')
  const ticket = last?.origin === origin && last.generation === generation ? last.ticket : id
  return { origin, generation, mode, leaseMs, ticket }
}

/** The record with the IDs and addresses that these servers have now. */
export function withPresent(record: DeploymentRecord, [first, ...others]: Member[]): DeploymentRecord {
  const next = first === undefined ? record : tracked(record, [first, ...others])
  return next === record ? record : { ...next, version: record.version + 1 }
}
