/** The members with their states, as `holdfast members` prints them. */

import type { DeploymentMember, DeploymentRecord } from '../../../shared/replication/deployment.ts'
import { isFedBy, isSameProcess, memberAt, type Shard } from '../../core/deployment/model.ts'
import { Refused } from '../../core/errors/failure.ts'
import { addressText } from '../../core/io/address.ts'
import { count, table } from '../../core/output/output.ts'
import { follows } from '../../core/sites/pair.ts'
import { proxyState } from './settle.ts'
import { isVoter } from './steps.ts'

interface Listed extends DeploymentMember {
  readonly state?: string
}

interface Listing extends DeploymentRecord {
  readonly members: readonly Listed[]
}

const KINDS: readonly string[] = ['server', 'sentinel', 'proxy']

/** @param now has a record */
export function listingOf(now: Shard): Listing {
  const [primary, record] = [now.acting, now.record!]
  const stateOf = (member: DeploymentMember): string => {
    if (member.kind === 'proxy') return proxyState(now, member)
    const seen = memberAt(now, member)
    if (seen.info === null) return seen.answer instanceof Refused ? 'unknown' : 'down'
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
