/* Real servers under real sentinels, through random faults. `make sim` runs more seeds, or explains one. */

import { describe, expect, test } from 'vitest'
import { Attempts, attemptsOf } from './attempts.ts'
import { FAMILIES, runPlan } from './scenarios/run-plan.ts'
import { report } from './scenarios/shrink.ts'

/** Of the release suite, for the modes that do not end at 30. */
const LAST_SEEDS = { async: 200, quorum: 100, proxy: 40, damage: 60, members: 60 }
/** So many plans have even the rarest kind often. Only those run that have one which has not applied yet. */
const PLANS = 2000
/** These combine other modes, and take longest, so CI leaves their seeds to the release suite. */
const COMBINED = ['busy', 'cluster-damage', 'cluster-quorum']

describe.each([...FAMILIES])('the %s runs keep all rules', (mode, family) => {
  const attempts = new Attempts()
  const last = LAST_SEEDS[mode] ?? 30

  async function run(seed: number, changes = {}) {
    const plan = { ...family(seed), ...changes }
    const outcome = await runPlan(plan)
    if (outcome.violation !== null)
      expect.fail(`${report(plan, outcome)}\nShrink it with: make sim MODE=${mode} SEEDS=${seed}`)
    expect(outcome.acknowledged).toBeGreaterThan(0)
    attempts.add(attemptsOf(plan, outcome.trace))
    return outcome
  }

  // Runs with documents take longer, and have their own test.
  test('seed 1', COMBINED.includes(mode) ? { tags: 'release' } : {}, () => run(1, { documents: undefined }))

  const suite = mode === 'quorum' ? { tags: 'long' } : { tags: 'release' }
  test('seed 2 replays exactly after seed 3', suite, async () => {
    const changes = { documents: mode === 'quorum' ? 'slow' : undefined }
    const first = await run(2, changes)
    expect((await run(3, changes)).trace).not.toEqual(first.trace)
    expect(await run(2, changes)).toEqual(first)
  })

  describe('with further seeds', { tags: 'release' }, () => {
    test.each(Array.from({ length: last - 3 }, (_, at) => at + 4))('seed %i', seed => run(seed))

    test('each fault, strain and trial applies in some seed', async () => {
      for (let seed = last + 1; seed <= PLANS; seed++) {
        const names = attemptsOf(family(seed), []).keys()
        if (names.some(name => attempts.isOpen(name))) await run(seed)
      }
      expect([...attempts.counts].filter(([, { applied }]) => applied === 0)).toEqual([])
    })
  })
})
