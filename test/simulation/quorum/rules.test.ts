/* No rule of the protocol is superfluous, and the checkers can see what each one prevents. */
import { expect, onTestFinished, test } from 'vitest'
import { runPlan } from '../scenarios/run-plan.ts'
import { quorumPlanOf } from './plan.ts'
import { SWITCHES } from './rules.ts'

/** Where the search begins, to save time. After a change of the runs' timing it may have to go on. */
const FIRST_SEEDS = {
  'a promise ends the old epoch': 278,
  'the candidate gets the most advanced data': 7,
  "data has an epoch only with that epoch's first entry": 342,
  'a new leader waits for the end of the old lease': 182,
  'a primary without a lease does not reply': 44,
}
const SEEDS_MAX = 1000
const OF_CLIENTS = ['lost', 'dirty', 'stale', 'writers']

test.each(Object.keys(SWITCHES))('clients notice without the rule: %s', rule => {
  onTestFinished(SWITCHES[rule]())
  const first = FIRST_SEEDS[rule] ?? 1
  const notices = seed => runPlan(quorumPlanOf(seed)).broken.some(broken => OF_CLIENTS.includes(broken))
  expect(Array.from({ length: SEEDS_MAX }, (_, i) => first + i).find(notices)).toBeDefined()
})
