/* Random runs and their checkers can see what each rule of the protocol prevents. */
import { expect, test } from 'vitest'
import { breaksWithout } from '../without-rule.ts'
import { quorumPlanOf } from './plan.ts'

/** Where the search begins, to save time. After a change of the runs' timing it may have to go on. */
const FIRST_SEEDS = {
  'a write is confirmed when a majority has it': 1,
  'a read waits for what it shows': 1,
  'a vote ends the old epoch': 278,
  'the candidate gets the most advanced data': 7,
  "data has an epoch only with that epoch's first entry": 342,
  'a member that may have lost writes does not vote': 1,
  'a majority agrees to each change of the set': 22,
  'a new leader waits for the end of the old lease': 182,
  'a primary without a lease does not reply': 44,
  'a write that is not confirmed in time gets no reply': 1,
}
const SEEDS_MAX = 1000
const OF_CLIENTS = ['lost', 'dirty', 'stale', 'writers']

test.each(Object.entries(FIRST_SEEDS))('clients notice without the rule: %s', async (rule, first) => {
  const plans = Array.from({ length: SEEDS_MAX }, (_, i) => quorumPlanOf(first + i))
  expect(await breaksWithout(`quorum: ${rule}`, plans, OF_CLIENTS)).toBe(true)
})
