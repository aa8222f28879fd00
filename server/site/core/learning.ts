/** Which role a server takes when it learns of a later record. */

import {
  compareEpochs,
  disowns,
  recordOfSite,
  type SiteRecord,
  supersedes,
} from '../../../shared/replication/sites.ts'
import { isAmong } from '../../deployment/changes.ts'
import { commonEnd, parseBranches } from '../../log/ancestry.ts'
import type { SiteState } from '../../quorum/core/site-state.ts'
import type { SyncSet } from '../../quorum/sync-set.ts'
import {
  type Action,
  type Facts,
  type Greeting,
  isHeardIn,
  isSameEpoch,
  latestOf,
  NO_DATA,
  rankOf,
  serversOf,
} from './facts.ts'
import { isOfPredecessor } from './returning.ts'

const LEFT_MAX = 4

/** The latest committed record, if it is later than ours. */
export function newsOf(facts: Facts): SiteRecord | undefined {
  return correction(facts) ?? laterRecords(facts).find(record => !mayOutrank(facts, record))
}

/** A wiped server believes whoever greets it first, and that may be a site with which ours has broken. */
export function correction(facts: Facts): SiteRecord | undefined {
  const { set, site, state } = facts
  const record = serversOf(facts, site).find(({ lead }) => lead !== undefined)?.record
  if (!record || state === undefined || (set !== null && set.origin !== record.charter.origin))
    return undefined
  if (record.id !== state.record.id) return record
  return supersedes(state.record, record) && disowns(record, state.record, site) ? record : undefined
}

/** The other site has taken over, and only a leader of our sync set can show that we have overruled it. */
export function isContested(facts: Facts): boolean {
  return laterRecords(facts).some(record => mayOutrank(facts, record))
}

/** The latest comes first. */
function laterRecords(facts: Facts): SiteRecord[] {
  const { heard, isCommitted, logged, set, site, state } = facts
  const known = state?.record
  const isOurWork = isCommitted && logged?.charter.origin === set?.origin
  const cameCommitted = logged?.id === known?.id && logged?.active.id !== site
  const isFree = known === undefined || recordOfSite(known, site) === undefined
  const isNews = (record: SiteRecord): boolean =>
    record.id === known?.id
      ? supersedes(record, known) && !disowns(known, record, site)
      : isFree && recordOfSite(record, site) !== undefined
  const told = heard.filter(
    ({ lead, record }) => lead || record?.active.id !== site || !isOfPredecessor(facts, record),
  )
  return [isOurWork || cameCommitted ? logged : null, ...told.map(({ record }) => record)]
    .filter(record => record !== null)
    .filter(isNews)
    .sort((a, b) => (supersedes(a, b) ? -1 : 1))
}

/**
 * Our sync set may have begun a later epoch than that, and confirmed writes, before we learn of the commit.
 * So we stay in it, until so many members have taken the other record, or lost their disks, that it has no
 * majority.
 */
function mayOutrank(facts: Facts, record: SiteRecord): boolean {
  const { self, set, site, state } = facts
  if (state === undefined || set === null || isSameEpoch(state.record, record)) return false
  if (isVoteless(facts, set)) return false
  const ours = state.bid?.record ?? latestOf(facts)!
  const lead = set.leader === '' ? ours.epoch - record.epoch : compareEpochs(ours, record)
  const peers = serversOf(facts, site)
  const staying = peers.filter(each => !isSameEpoch(each.record, record)).map(({ from }) => from)
  const gone = set.members.filter(each => isHeardIn(peers, each) && !isAmong([self, ...staying], each))
  return lead > 0 && 2 * gone.length < set.members.length
}

/** It may have lost writes, and no member is away that could lead it and so give it its vote back. */
function isVoteless(facts: Facts, { leader, members }: SyncSet): boolean {
  const { isBacking, isIntact, self, site } = facts
  if (isIntact || isBacking || leader === '') return false
  return members.every(each => each.id === self.id || isHeardIn(serversOf(facts, site), each))
}

/** On a server that knows no record: a deployment that serves data is not stopped by a mistyped address. */
export function declines(facts: Facts, { bid, deployment, record }: Greeting): boolean {
  const { isEmpty, logged, set, site } = facts
  if (record?.standby?.id !== site || set === null || isEmpty) return false
  // A wiped server may have joined the set of a candidate.
  if (bid?.record.charter.origin === set.origin) return false
  return isOfPredecessor(facts, record) || (deployment !== site && logged?.id !== record.id)
}

export function learn(facts: Facts, record: SiteRecord): Action {
  const { set, site, state } = facts
  const next: SiteState = { role: 'active', rank: NO_DATA, left: [], ...state, record }
  if (record.active.id === site && set?.origin === record.charter.origin)
    return { type: 'note', state: { ...next, role: 'active', bid: undefined } }
  const isNewEpoch = !isSameEpoch(state?.record, record)
  if (state?.role === 'deposed' || (state?.bid && !isNewEpoch)) return { type: 'note', state: next }
  if (isNewEpoch && mayHaveOwnWrites(facts, record))
    return { type: 'leave', state: { ...leaving(facts, next), role: 'deposed', lost: undefined } }
  const role = roleIn(record, site)
  if (set === null && role === next.role) return { type: 'note', state: next }
  return { type: 'leave', state: { ...leaving(facts, next), role } }
}

export function roleIn({ active, standby }: SiteRecord, site: string): SiteState['role'] {
  if (active.id === site) return 'active'
  return standby?.id === site ? 'standby' : 'detached'
}

/** The state of a server that gives up its sync set, if it has one. */
export function leaving(facts: Facts, state: SiteState): SiteState {
  const left = facts.set === null ? state.left : [...state.left, facts.set.origin].slice(-LEFT_MAX)
  return { ...state, bid: undefined, rank: rankOf(facts), left }
}

function mayHaveOwnWrites({ isEmpty, logged, set, site, state }: Facts, record: SiteRecord): boolean {
  if (logged?.id !== record.id) return !isEmpty && (set !== null || record.active.id !== site)
  const hasKept = !isParted(state?.record, record) && set?.origin !== logged.charter.origin
  if (isParted(logged, record) && !hasKept) return true
  // After an accepted loss a set may have gone on without the seal.
  return set !== null && set.leader !== '' && set.generation >= record.charter.generation
}

/** Whether one of them follows a forced promotion that the other does not. */
function isParted(ours: SiteRecord | null | undefined, { forced }: SiteRecord): boolean {
  return forced?.branches !== ours?.forced?.branches
}

/** The offset at which our log has left the active site's; -1 if that is unknown. */
export function forkOf({ branches, end, logged }: Facts, record: SiteRecord): number {
  if (!isParted(logged, record)) return -1
  // Our own promotion may be the one that has not prevailed.
  const { forced } = (logged?.forced?.epoch ?? 0) > (record.forced?.epoch ?? 0) ? logged! : record
  return Math.min(end, commonEnd(branches, parseBranches(forced!.branches)))
}
