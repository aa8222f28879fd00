/** Whether the record has taken effect. Each function returns what is still missing, or null. */
import { type DeploymentMember, isLater, membersOf, votersOf } from '../../shared/replication/deployment.ts'
import { listedMembers } from '../../shared/replication/sync-set-summary.ts'
import { hasFlag } from '../tools/connect/fields.ts'
import { isFedBy, type Look, names, type Seen, seenIn } from './look.ts'
import { entryOf, nameOf } from './venue.ts'

export function lackOfPrimary({ primary }: Look): string {
  if (primary === null) return 'no primary answers; "holdfast status" shows why'
  return `${nameOf(primary)} has not confirmed the record. ${primary.fields!.quorum_trouble ?? ''}`
}

/** The listed sentinels that answer, and are of this deployment or of none yet. */
export function sentinelsIn(now: Look): Seen[] {
  const { id } = now.record!
  return membersOf(now.record!, 'sentinel')
    .map(member => seenIn(now, member))
    .filter(({ fields, deployment }) => fields !== null && (deployment ?? id) === id)
}

/** A sentinel that is not among `staying` may be broken, so it is waited for only to make a majority. */
export function lackInSentinels(now: Look, staying: readonly DeploymentMember[]): string | null {
  const lackIn = (sentinel: Seen): string | null => {
    if (!names(sentinel, now.primary!)) return 'names another primary'
    if (hasFlag(sentinel.fields!, 'failover_in_progress')) return 'runs a failover'
    if (sentinel.isOutdated) return null
    return sentinel.record === null || isLater(now.record!, sentinel.record) ? 'lacks the record' : null
  }
  const answering = sentinelsIn(now)
  const behind = answering.filter(lackIn)
  const hasMajority = 2 * (answering.length - behind.length) > membersOf(now.record!, 'sentinel').length
  const awaited = behind.find(sentinel => !hasMajority || entryOf(staying, sentinel))
  return awaited === undefined ? null : `${nameOf(awaited)} ${lackIn(awaited)}`
}

/** Of the voters that follow the primary. */
export function lackInServers(now: Look): string | null {
  const [primary, record] = [now.primary!, now.record!]
  const voters = votersOf(record)
  const following = voters.map(voter => seenIn(now, voter)).filter(voter => isFedBy(voter, primary))
  const behind = following.find(voter => voter.record === null || isLater(record, voter.record))
  if (behind !== undefined) return `${nameOf(behind)} lacks the record`
  if (primary.fields!.quorum_state !== 'leader') return null
  const set = listedMembers(primary.fields!)
  const outside = following.find(
    voter => !set.some(({ id, state }) => id === voter.id && state !== 'syncing'),
  )
  if (outside !== undefined) return `${nameOf(outside)} is not yet in the sync set`
  // A learner that was promoted by hand is a member for as long as it leads.
  const surplus = set.find(({ id }) => id !== primary.id && !voters.some(voter => voter.id === id))
  return surplus === undefined ? null : `${surplus.address} is still in the sync set`
}
