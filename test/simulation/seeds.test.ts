/* Real servers under real sentinels, through random faults. `make sim` runs more seeds, or explains one. */

import { describe, expect, test } from 'vitest'
import { isLongSuite, seedsOfSuite } from '../support/suite.ts'
import { Attempts, attemptsOf } from './attempts.ts'
import { FAMILIES, runPlan } from './scenarios/run-plan.ts'
import { report } from './scenarios/shrink.ts'

const SEEDS = {
  async: seedsOfSuite(6, 200),
  quorum: seedsOfSuite(6, 100),
  cluster: seedsOfSuite(4, 30),
  'cluster-quorum': seedsOfSuite(1, 6),
  backup: seedsOfSuite(1, 6),
  busy: seedsOfSuite(1, 12),
  proxy: seedsOfSuite(2, 40),
  damage: seedsOfSuite(6, 60),
  'cluster-damage': seedsOfSuite(2, 20),
  members: seedsOfSuite(4, 60),
  sites: seedsOfSuite(3, 30),
}
/** So many plans have even the rarest kind often. Only those run that have one which has not applied yet. */
const PLANS = 2000

describe.each(Object.entries(SEEDS))('the %s runs keep all rules', (mode, seeds) => {
  const attempts = new Attempts()

  async function run(seed: number): Promise<void> {
    // Runs with documents take longer, and have their own test.
    const plan = { ...FAMILIES.get(mode)!(seed), documents: undefined }
    const outcome = await runPlan(plan)
    if (outcome.violation !== null)
      expect.fail(`${report(plan, outcome)}\nShrink it with: make sim MODE=${mode} SEEDS=${seed}`)
    expect(outcome.acknowledged).toBeGreaterThan(0)
    attempts.add(attemptsOf(plan, outcome.trace))
  }

  test.each(seeds)('seed %i', run)

  if (!isLongSuite) return
  test('and each of their faults, strains and trials applies in some seed', async () => {
    for (let seed = seeds.at(-1)! + 1; seed <= PLANS; seed++) {
      const names = attemptsOf(FAMILIES.get(mode)!(seed), []).keys()
      if (names.some(name => attempts.isOpen(name))) await run(seed)
    }
    expect([...attempts.counts].filter(([, { applied }]) => applied === 0)).toEqual([])
  })
})

test.each([...FAMILIES])(
  'a seed of the %s runs replays exactly, whatever has run in between',
  { tags: 'long' },
  async (mode, family) => {
    const planOf = (seed: number) =>
      isLongSuite ? family(seed) : { ...family(seed), documents: mode === 'quorum' ? 'slow' : undefined }
    const first = await runPlan(planOf(7))
    expect((await runPlan(planOf(8))).trace).not.toEqual(first.trace)
    expect(await runPlan(planOf(7))).toEqual(first)
  },
)
