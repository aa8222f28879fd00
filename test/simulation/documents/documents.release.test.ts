/* A few plans of each family with documents and indexes. `make sim` gives them to one seed in four. */
import { expect, test } from 'vitest'
import { withRepeats } from '../../support/suite.ts'
import { FAMILIES, runPlan } from '../scenarios/run-plan.ts'
import { report } from '../scenarios/shrink.ts'

withRepeats(
  test,
  [
    ['async', 1, 'slow'],
    ['cluster-quorum', 2, 'quick'],
  ],
  [
    ['quorum', 1, 'slow'],
    ['quorum', 2, 'quick'],
    ['cluster', 3, 'slow'],
  ],
)('the %s seed %i keeps all rules with %s queries', async (mode, seed, documents) => {
  const plan = { ...FAMILIES.get(mode)!(seed), documents }
  const outcome = await runPlan(plan)
  expect(outcome.violation, report(plan, outcome)).toBe(null)
  const [, ...counts] = /(\d+) changes and (\d+) results/.exec(outcome.trace.join('\n'))!
  for (const count of counts) expect(Number(count)).toBeGreaterThan(10)
})
