/**
 * How a site becomes the active one. Its servers enter a new sync set that nobody has led yet, and hold an
 * ordinary election there. So a takeover needs a majority, picks the longest log, and survives the crash of
 * any minority. `facts.ts` explains the terms.
 */

import { type DeploymentRecord, membersOf, votersOf } from '../../../shared/replication/deployment.ts'
import { compareEpochs, isForced, type SiteRecord } from '../../../shared/replication/sites.ts'
import { isAmong } from '../../deployment/changes.ts'
import { printBranches, upTo } from '../../log/ancestry.ts'
import type { Bid, SiteState } from '../../quorum/core/site-state.ts'
import type { Member, SyncSet } from '../../quorum/sync-set.ts'
import { type Action, compareRanks, type Facts, isHeardIn, isSameEpoch, rankOf, serversOf } from './facts.ts'
import { leaving, roleIn } from './learning.ts'

/** Members stand one after the other, so that votes do not split. */
const TURN_MS = 200
/** A server that is drained, or has the priority 0, stands only if no other has done so by then. */
const LAST_RESORT_MS = 1500
/** This long after a bid was made, the servers that are up have entered it and begun its election. */
export const BID_MS = 3000

export function foundersOf(deployment: DeploymentRecord): Member[] {
  return votersOf(deployment).map(({ id, host, port }, i) => ({ id: id ?? String(i), host, port }))
}

/** The bid of a planned switch. It follows from the sealed record alone, so all servers make the same one. */
export function plannedBid(sealed: SiteRecord): Bid {
  const { active, epoch, seal, standby, version } = sealed
  const next = { epoch: epoch + 1, version: version + 1, active: standby!, standby: active }
  return {
    record: { ...sealed, ...next, charter: seal!, seal: undefined },
    members: foundersOf(standby!),
    rank: [epoch, 0, 1],
  }
}

export function hasDataFor(facts: Facts, bid: Bid): boolean {
  return compareRanks(rankOf(facts), bid.rank) >= 0
}

/**
 * A server never returns to a set that it has left: it has forgotten its votes there, and could vote twice in
 * one epoch. A deposed server must first save the writes that only it has, since the winner's log replaces
 * them.
 */
export function mayEnter(state: SiteState, bid: Bid): boolean {
  const isKeeping = state.role === 'deposed' && state.lost === undefined
  return state.role !== 'active' && !isKeeping && !state.left.includes(bid.record.charter.origin)
}

export function enter(facts: Facts, bid: Bid): Action {
  // If a deposed site is promoted again, its "lost" writes are part of the active data once more. We forget
  // their file, because replaying it would apply them twice.
  const lost = ['deposed', 'detached'].includes(facts.state!.role) ? '' : facts.state!.lost
  const state: SiteState = { ...leaving(facts, facts.state!), role: 'candidate', bid, lost }
  return { type: 'enter', state, set: firstSet(bid), hasData: hasDataFor(facts, bid) }
}

function firstSet({ members, record }: Bid): SyncSet {
  const { generation, leaseMs, mode, origin } = record.charter
  const unled = { epoch: 1, leader: '', version: 1, founding: false, ending: false } as const
  return { id: origin, origin, generation, mode, leaseMs, members, ...unled }
}

/** A forced bid that another server of our site has entered, and that we should prefer to our own, if any. */
export function betterBid(facts: Facts, state: SiteState): Bid | undefined {
  const isBetter = ({ record }: Bid): boolean => {
    if (state.bid === undefined || record.epoch > state.bid.record.epoch) return true
    // Two operators have promoted different servers at once, and the greater origin wins. But a set that has
    // elected a leader has had a majority, so nobody leaves it for that reason.
    return facts.set!.leader === '' && compareEpochs(record, state.bid.record) > 0
  }
  return serversOf(facts, facts.site)
    .flatMap(({ bid, record }) => (bid !== undefined && isSameEpoch(record, state.record) ? [bid] : []))
    .filter(bid => isForced(bid.record) && mayEnter(state, bid) && isBetter(bid))
    .sort((a, b) => compareEpochs(b.record, a.record))[0]
}

/**
 * Whether a forced bid can never win, because each of its members has lost its data or has left. A candidate
 * does not replicate, so without giving up it could neither lead nor get data again.
 */
function isHopeless(facts: Facts, bid: Bid): boolean {
  if (!isForced(bid.record) || facts.roleMs <= BID_MS || isSameEpoch(facts.logged, bid.record)) return false
  if (rankOf(facts)[0] > 0 && isAmong(bid.members, facts.self)) return false
  const peers = serversOf(facts, facts.site)
  const unheard = membersOf(bid.record.active, 'server').filter(each => !isHeardIn(peers, each))
  // A silent server may still have data. One of the unheard is this server, which cannot always tell its own
  // entry after it has lost its disk.
  if (unheard.length > 1) return false
  // A deposed server counts too, because it will enter the bid once it has saved its own writes.
  const willing = peers.filter(each => each.bid !== undefined || each.role === 'deposed')
  return !willing.some(({ from, rank }) => rank[0] > 0 && isAmong(bid.members, from))
}

/** A candidate's next step: it stands for election in its turn, and as the leader logs the bid's record. */
export function campaign(facts: Facts, state: SiteState, bid: Bid): Action | null {
  const { isIdle, isIntact, isLeader, isWhole, logged, mayAppend, roleMs, set } = facts
  if (isHopeless(facts, bid))
    return { type: 'leave', state: { ...leaving(facts, state), role: roleIn(state.record, facts.site) } }
  const hasData = hasDataFor(facts, bid)
  // After a loss of power a member normally gives up its vote, because it may have lost writes that it
  // confirmed. A set that has never had a leader has confirmed none, so we enter it anew, with a vote.
  if (set!.leader === '' && !isIntact && isWhole) return { type: 'enter', state, set: set!, hasData }
  if (isLeader && mayAppend && !isSameEpoch(logged, bid.record))
    return { type: 'log', record: isForced(bid.record) ? forcedHere(facts, bid.record) : bid.record }
  return isIdle && hasData && roleMs >= turnOf(facts, bid) ? { type: 'stand' } : null
}

/** After how many ms this server stands for election. */
function turnOf({ priority, self }: Facts, { members, record }: Bid): number {
  const turn = members.findIndex(({ id }) => id === self.id)
  if (turn < 0) return Number.POSITIVE_INFINITY
  const isDrained = record.active.members.some(({ drained, id }) => drained && id === self.id)
  return turn * TURN_MS + (isDrained || priority === 0 ? LAST_RESORT_MS : 0)
}

/**
 * Marks the record as a forced promotion of this site, and adds the replication IDs and offsets of our log.
 * From those, the servers of the other site compute where their logs have forked from ours.
 */
export function forcedHere({ branches, end, site }: Facts, record: SiteRecord): SiteRecord {
  return { ...record, forced: { epoch: record.epoch, site, branches: printBranches(upTo(branches, end)) } }
}
