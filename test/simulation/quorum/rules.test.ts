/* No rule of the protocol is superfluous, and the checkers can see what each one prevents. */
import { expect, onTestFinished, test } from 'vitest'
import { breaks } from '../scenarios/run-plan.ts'
import { quorumPlanOf } from './plan.ts'
import { SWITCHES } from './rules.ts'

/** Where the search begins, to save time. After a change of the runs' timing it may have to go on. */
const FIRST_SEEDS = {
  'a promise ends the old epoch': 278,
  'the candidate gets the most advanced data': 7,
  "data has an epoch only with that epoch's first entry": 342,
  'a majority agrees to each change of the set': 22,
  'a new leader waits for the end of the old lease': 182,
  'a primary without a lease does not reply': 44,
}
const SEEDS_MAX = 1000
const OF_CLIENTS = ['lost', 'dirty', 'stale', 'writers']

test.each(Object.keys(SWITCHES))('clients notice without the rule: %s', async rule => {
  onTestFinished(SWITCHES[rule]())
  const plans = Array.from({ length: SEEDS_MAX }, (_, i) => quorumPlanOf((FIRST_SEEDS[rule] ?? 1) + i))
  expect(await breaks(plans, OF_CLIENTS)).toBe(true)
})
