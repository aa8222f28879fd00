/** The members with their states, as `holdfast members` prints them. */

import type { DeploymentMember, DeploymentRecord } from '../../shared/replication/deployment.ts'
import { follows } from '../site/look.ts'
import { addressText } from '../tools/connect/address.ts'
import { addressIn, parseRows } from '../tools/connect/fields.ts'
import { attempt, Refused } from '../tools/failure.ts'
import { count, table } from '../tools/output.ts'
import { Errand } from './errand.ts'
import { isFedBy, isSameProcess, type Look, seenIn } from './look.ts'
import { isVoter } from './steps.ts'
import { entryOf, type Venue } from './venue.ts'

interface Listed extends DeploymentMember {
  readonly state?: string
}

interface Listing extends DeploymentRecord {
  readonly members: readonly Listed[]
}

const KINDS: readonly string[] = ['server', 'sentinel', 'proxy']

/** One that any sentinel hears is not down. */
export function knownProxies(venue: Venue, { sentinels }: Look): Promise<Listed[]> {
  return Errand.run(venue, async errand => {
    const answering = sentinels.filter(({ fields }) => fields !== null)
    const replies = await Promise.all(
      answering.map(each => attempt(errand.ask(each, 'SENTINEL', 'PROXIES', venue.name!))),
    )
    return replies
      .flatMap(parseRows)
      .map((row): Listed => ({ kind: 'proxy', ...addressIn(row), state: row.state ?? '' }))
      .sort((a, b) => Number(a.state === 'down') - Number(b.state === 'down'))
      .filter((proxy, at, all) => !entryOf(all.slice(0, at), proxy))
  })
}

/** @param now has a record */
export async function listingOf(venue: Venue, now: Look): Promise<Listing> {
  const { primary } = now
  const record = now.record!
  const proxies = await knownProxies(venue, now)
  const stateOf = (member: DeploymentMember): string => {
    if (member.kind === 'proxy')
      return entryOf(proxies, member)?.state?.replace(/^(ok|drained)$/, 'up') ?? 'down'
    const seen = seenIn(now, member)
    if (seen.fields === null) return seen.failure instanceof Refused ? 'unknown' : 'down'
    if ((seen.deployment ?? record.id) !== record.id) return 'stranger'
    if (member.kind === 'sentinel' || follows(seen)) return 'up'
    if (primary === null || !isFedBy(seen, primary)) return 'unlinked'
    return isSameProcess(seen, primary) ? 'primary' : 'up'
  }
  return { ...record, members: record.members.map(member => ({ ...member, state: stateOf(member) })) }
}

export function memberLines(members: readonly Listed[]): string[] {
  const rows = members
    .toSorted((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind))
    .map(each => [
      '',
      each.kind,
      addressText(each),
      each.role ?? '',
      each.state ?? '',
      each.drained ? 'drained' : '',
    ])
  return table(rows)
}

/** `3 voters, 3 sentinels, 1 proxy`. */
export function tally(members: readonly DeploymentMember[]): string {
  const nouns = members.map(each =>
    each.kind !== 'server' ? each.kind : isVoter(each) ? 'voter' : 'learner',
  )
  return (['voter', 'learner', 'sentinel', 'proxy'] as const)
    .filter(noun => nouns.includes(noun))
    .map(noun =>
      count(nouns.filter(each => each === noun).length, noun, noun === 'proxy' ? 'proxies' : undefined),
    )
    .join(', ')
}
