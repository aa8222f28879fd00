/* Real servers under real sentinels, through random faults. `make sim` runs more seeds, or explains one. */
import { expect, test } from 'vitest'
import { planOf } from './scenarios/plan.ts'
import { runPlan } from './scenarios/run.ts'
import { report } from './scenarios/shrink.ts'

test.each([1, 101])('a hundred seeds from %i on keep all rules', { timeout: 600_000 }, first => {
  for (let seed = first; seed < first + 100; seed++) {
    const plan = planOf(seed)
    const outcome = runPlan(plan)
    if (outcome.violation !== null)
      expect.fail(`${report(plan, outcome)}\nShrink it with: make sim SEEDS=${seed}`)
    expect(outcome.acknowledged).toBeGreaterThan(0)
  }
})

test('a seed replays exactly, whatever has run in between', () => {
  const first = runPlan(planOf(7))
  expect(runPlan(planOf(8)).trace).not.toEqual(first.trace)
  expect(runPlan(planOf(7))).toEqual(first)
})
