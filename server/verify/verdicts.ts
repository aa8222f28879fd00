/** What the outcome of a check means for each member. Without a majority, a difference is one of all. */
import { count } from '../../shared/health/words.ts'
import {
  haveDifferentData,
  keyText,
  majorityOf,
  type Outcome,
} from '../../shared/replication/verification.ts'
import type { EndOrder } from './messages.ts'

const KEYS_MAX = 5

export function verdictsOf({ members, offset, hasMore }: Outcome): EndOrder['verdicts'] {
  const compared = members.filter(({ group }) => group !== null)
  const majority = majorityOf(members)
  if (compared.length < 2 || (majority === null && !haveDifferentData(members))) return []
  return compared.map(({ runId, group, differences }) => {
    if (group === majority) return { runId, difference: null }
    const found = majority === null ? members.flatMap(each => each.differences) : differences
    const keys = [...new Set(found.map(keyText))]
    const number = `${hasMore ? 'at least ' : ''}${count(Math.max(1, keys.length), 'key')}`
    const others = majority === null ? 'another member and no majority agreed' : 'the majority'
    const detail = `at offset ${offset} it differed in ${number} from ${others}`
    return { runId, difference: { detail, keys: keys.slice(0, KEYS_MAX), isOutvoted: majority !== null } }
  })
}
