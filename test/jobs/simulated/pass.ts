/* For tests: a sequence that must break no rule. */
import { expect } from 'vitest'
import { type Jobs, jobsOf } from '../manual/jobs.ts'
import { planFrom } from '../plan.ts'
import { type Outcome, report, simulate } from './modes.ts'

/** @param own jobs in place of the usual ones */
export async function pass(words: string, seed = 1, own: Jobs = {}): Promise<Outcome> {
  const plan = planFrom(seed, words)
  const outcome = await simulate(plan, { ...jobsOf(plan.variant), ...own })
  if (outcome.violation !== null) expect.fail(report(plan, outcome))
  expect(outcome.acknowledged).toBeGreaterThan(0)
  return outcome
}
