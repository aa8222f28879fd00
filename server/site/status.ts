/** What a server says about its site: to clients that it cannot serve, and in INFO. */
import { votersOf } from '../../shared/replication/deployment.ts'
import type { SiteRecord, SiteRole } from '../../shared/replication/sites.ts'
import { isAmong } from '../deployment/changes.ts'
import type { Address } from '../peers/address.ts'
import { isPassive, type Rank } from '../quorum/core/site-state.ts'
import {
  type Facts,
  isActivePrimary,
  type Lag,
  latestOf,
  primaryOf,
  rankOf,
  serversOf,
} from './core/facts.ts'
import { isContested } from './core/learning.ts'
import { followersOf } from './core/orders.ts'
import type { Greetings } from './greetings.ts'

/**
 * After a start, a server of the active site is `asking` until it knows that the other site was not promoted.
 * A primary that has waited for that in vain is `unanswered`.
 */
export type Doubt = '' | 'asking' | 'unanswered'

export interface SiteStatus {
  readonly doubt: Doubt
  readonly role: SiteRole
  readonly record: SiteRecord
  readonly primary: Address | null
  readonly rank: Rank
  readonly following: number
  readonly lag: Lag
  readonly preparedKeys: number
  readonly lastWriteAt: number
  readonly lost: string
  readonly trouble: string | null
}

interface Measures extends Pick<SiteStatus, 'doubt' | 'lag' | 'lastWriteAt'> {
  readonly greetings: Greetings
  readonly hold: string | null
  readonly isSealed: boolean
  readonly failure: string | null
}

const SEALED =
  'this site is sealed, and waits for the other to take over. If that is gone, run ' +
  '"holdfast site promote --force" here'
const ASKING = 'this server has just started, and asks which site is active'
const UNANSWERED =
  'this site has restarted, and cannot learn whether the other was promoted meanwhile. Start the other; if ' +
  'it is gone or was not promoted, run "holdfast site promote --force" here'
const CONTESTED =
  'the other site has taken over, but a forced promotion of this one is unfinished. It takes effect when ' +
  'most voters are up with their data, and ends when all are up and most have lost it'

type Standing = Pick<Facts, 'isSure' | 'logged' | 'set' | 'state'>

/** Whether this server must still learn that the other site was not promoted; see `hasCertainty`. */
export function isUnsure(facts: Standing): boolean {
  return !facts.isSure && !isPassive(facts.state) && Boolean(latestOf(facts)?.standby)
}

/**
 * Why requests must wait, or null. After a seal even reads wait: the standby may serve from that moment, so a
 * read here could miss one of its writes.
 */
export function holdOf(facts: Standing, doubt: Doubt, isReplica: boolean): string | null {
  const { set, state } = facts
  if (isUnsure(facts)) return doubt === 'unanswered' ? UNANSWERED : ASKING
  if (isReplica || state === undefined) return null
  if (state.role === 'candidate') return 'this site is taking over'
  const { charter, seal, standby } = latestOf(facts)!
  if (standby !== null && set !== null && set.origin !== charter.origin)
    return 'its sync set is of another site epoch'
  return seal === undefined ? null : SEALED
}

/** Why a server of a site that is not active refuses requests for data, or null. */
export function refusalOf(facts: Facts): string | null {
  const { state } = facts
  if (state === undefined || !isPassive(state)) return null
  const { active, forced } = state.record
  if (state.role === 'deposed' && active.id === facts.site)
    return 'this server has missed a promotion of its site, and waits for the primary'
  if (state.role === 'deposed')
    return `this site has stopped, because ${active.id} has taken over. See "holdfast site status"`
  if (state.role === 'detached') return `this site no longer follows ${active.id}. See "holdfast site status"`
  // A standby serves no data that it still has from its own time as the active site, or from before a forced
  // promotion. That may hold writes which the active site has never had.
  const mayBeUncommitted = facts.logged?.active.id === facts.site
  const isOfOldLog = facts.logged?.forced?.branches !== forced?.branches
  if (rankOf(facts)[0] > 0 && !mayBeUncommitted && !isOfOldLog) return null
  return `this standby has no data of ${active.id} yet`
}

export function statusOf(facts: Facts, measures: Measures): SiteStatus | null {
  const { link, self, state } = facts
  if (state === undefined) return null
  const { record, role } = state
  const rank = rankOf(facts)
  const listed = record.active.members.find(({ id }) => id === self.id)
  const follows =
    role === 'standby' && link.isUp && rank[0] === record.epoch && isAmong(votersOf(record.standby!), self)
  return {
    role: measures.isSealed ? 'sealed' : role,
    doubt: measures.doubt,
    record,
    primary: (isActivePrimary(facts) ? listed : primaryOf(facts)?.from) ?? null,
    rank,
    following: followersOf(facts, record) + Number(follows),
    lag: measures.lag,
    preparedKeys: primaryOf(facts)?.lead.preparedKeys ?? 0,
    lastWriteAt: measures.lastWriteAt,
    lost: Buffer.from(decodeURI(state.lost ?? '')).toString('latin1'),
    trouble: troubleOf(facts, record, measures),
  }
}

function troubleOf(
  facts: Facts,
  record: SiteRecord,
  { doubt, failure, greetings, hold }: Measures,
): string | null {
  if (failure !== null) return `the lost writes cannot be saved: ${failure}`
  const other = record.active.id === facts.site ? record.standby : record.active
  const isSilent = other !== null && serversOf(facts, other.id).length === 0
  if (isContested(facts)) return CONTESTED
  // Only an active site and a standby depend on the other site, so only they report its silence.
  if (facts.state!.role !== 'active' && facts.state!.role !== 'standby') return hold
  if (doubt !== 'unanswered' && (hold !== null || !isSilent)) return hold ?? refusalOf(facts)
  const why = other && greetings.failureOf(votersOf(other))
  return `${hold ?? `no server of ${other?.id} answers`}${why === null ? '' : ` (${why})`}`
}
