/** Which site record a server believes, and which role it takes by that. `facts.ts` explains the terms. */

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

/** A server remembers so many sync sets that it has left, and enters none of them again. */
const LEFT_MAX = 4

/** The record that should replace our saved one, if we have heard or logged one. */
export function newsOf(facts: Facts): SiteRecord | undefined {
  return correction(facts) ?? laterRecords(facts).find(record => !mayOutrank(facts, record))
}

/**
 * The record of our own site's primary, if ours came from the wrong source. A wiped server takes the record
 * of whoever greets it first, and that may be a former standby that was detached and then promoted. This is
 * the only case in which a server goes back to an earlier record.
 */
export function correction(facts: Facts): SiteRecord | undefined {
  const { set, site, state } = facts
  const record = serversOf(facts, site).find(({ lead }) => lead !== undefined)?.record
  if (!record || state === undefined || (set !== null && set.origin !== record.charter.origin))
    return undefined
  if (record.id !== state.record.id) return record
  return supersedes(state.record, record) && disowns(record, state.record, site) ? record : undefined
}

/**
 * Whether we have heard that the other site was promoted, while our own sync set may have committed a later
 * promotion of this site. Only a leader of our set can find that out.
 */
export function isContested(facts: Facts): boolean {
  return laterRecords(facts).some(record => mayOutrank(facts, record))
}

/** The committed records from our log and from greetings that are later than ours, the latest first. */
function laterRecords(facts: Facts): SiteRecord[] {
  const { heard, isCommitted, logged, set, site, state } = facts
  const known = state?.record
  const isOurWork = isCommitted && logged?.charter.origin === set?.origin
  // A record that the other site has logged is committed, because a standby is sent nothing else.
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
 * Whether we must ignore `record` for now. Our sync set may have committed a later site epoch, and confirmed
 * writes in it, without our knowing yet. If we left the set on hearing an older promotion of the other site,
 * those writes could lose their majority. So we stay until half of the members have taken `record` or lost
 * their disks; the set can then never elect again.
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

/**
 * Whether we are of no use to the set: we may have lost writes and so must not vote, and all members answer,
 * but none leads and could bring us up to date. If such servers stayed, a set whose members have all lost
 * their power could neither elect nor end.
 */
function isVoteless(facts: Facts, { leader, members }: SyncSet): boolean {
  const { isBacking, isIntact, self, site } = facts
  if (isIntact || isBacking || leader === '') return false
  return members.every(each => each.id === self.id || isHeardIn(serversOf(facts, site), each))
}

/**
 * Whether a server without a site record refuses a greeting that names its deployment as the standby. If an
 * operator pairs with the wrong address, a deployment that has data must not stop and be overwritten.
 */
export function declines(facts: Facts, { bid, deployment, record }: Greeting): boolean {
  const { isEmpty, logged, set, site } = facts
  if (record?.standby?.id !== site || set === null || isEmpty) return false
  // A wiped server that has joined the sync set of this bid has the pair's data, and not data of its own.
  if (bid?.record.charter.origin === set.origin) return false
  return isOfPredecessor(facts, record) || (deployment !== site && logged?.id !== record.id)
}

/** Saves a later record, with the role that follows from it. */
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

/**
 * Whether our data may have writes that the active site of `record` lacks, so that a sync would destroy them.
 */
function mayHaveOwnWrites({ isEmpty, logged, set, site, state }: Facts, record: SiteRecord): boolean {
  if (logged?.id !== record.id) return !isEmpty && (set !== null || record.active.id !== site)
  const hasKept = !isParted(state?.record, record) && set?.origin !== logged.charter.origin
  if (isParted(logged, record) && !hasKept) return true
  // QUORUM ACCEPT-LOSS may have dropped the seal from our log, and our set may have taken writes since.
  return set !== null && set.leader !== '' && set.generation >= record.charter.generation
}

/** Whether the records differ in their last forced promotion, so that the logs behind them have forked. */
function isParted(ours: SiteRecord | null | undefined, { forced }: SiteRecord): boolean {
  return forced?.branches !== ours?.forced?.branches
}

/** The offset at which our log has left the active site's; -1 if that is unknown. */
export function forkOf({ branches, end, logged }: Facts, record: SiteRecord): number {
  if (!isParted(logged, record)) return -1
  // Both sites may have been promoted by force. If ours was the later, our own record describes the fork.
  const { forced } = (logged?.forced?.epoch ?? 0) > (record.forced?.epoch ?? 0) ? logged! : record
  return Math.min(end, commonEnd(branches, parseBranches(forced!.branches)))
}
