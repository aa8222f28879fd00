/* Real servers under real sentinels, through random faults. `make sim` runs more seeds, or explains one. */
import { expect, test } from 'vitest'
import { FAMILIES, runPlan } from './scenarios/run-plan.ts'
import { report } from './scenarios/shrink.ts'

const RANGES: [mode: string, first: number, last: number][] = [
  ['async', 1, 30],
  ['quorum', 1, 40],
  ['cluster', 1, 24],
  ['cluster-quorum', 1, 4],
  ['backup', 1, 3],
]

test.each(RANGES)('the %s seeds from %i to %i keep all rules', async (mode, first, last) => {
  for (let seed = first; seed <= last; seed++) {
    // Runs with documents take longer, and have their own test.
    const plan = { ...FAMILIES.get(mode)!(seed), documents: undefined }
    const outcome = await runPlan(plan)
    if (outcome.violation !== null)
      expect.fail(`${report(plan, outcome)}\nShrink it with: make sim MODE=${mode} SEEDS=${seed}`)
    expect(outcome.acknowledged).toBeGreaterThan(0)
  }
})

test.each([...FAMILIES])(
  'a seed of the %s runs replays exactly, whatever has run in between',
  async (mode, family) => {
    const planOf = (seed: number) => ({ ...family(seed), documents: mode === 'quorum' ? 'slow' : undefined })
    const first = await runPlan(planOf(7))
    expect((await runPlan(planOf(8))).trace).not.toEqual(first.trace)
    expect(await runPlan(planOf(7))).toEqual(first)
  },
)
