// The suites of CI may not grow: whoever adds a test makes room for it.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { TestMap } from '../../.ci/changes.ts'
import { recordedCosts } from '../../.ci/costs.ts'
import { passesOf } from '../../.ci/passes.ts'

/** CPU seconds, on the machine that recorded the costs. CI takes about 0.6 s for each on two cores. */
const BUDGETS = { short: 410, long: 4020 }

const { tests } = new TestMap(join(import.meta.dirname, '../..'))

test.each(Object.entries(BUDGETS))(
  'the %s suite has a cost for each file, and %i CPU seconds at most',
  (suite, budget) => {
    const costs = recordedCosts().filter(each => each.suite === suite)
    const files = passesOf(suite, tests).flatMap(({ projects }) =>
      projects.flatMap(([name, own]) => own.map(file => `${file} [${name}]`)),
    )
    const advice = 'Mend the lines of .ci/costs.tsv. Each run of "make test" prints the costs of its files'
    expect(costs.map(({ file }) => file).sort(), advice).toEqual(files.sort())
    const sum = costs.reduce((sum, { cpuSeconds }) => sum + cpuSeconds, 0)
    expect(sum, 'Make room first; see "Tests" in docs/contributing.md').toBeLessThanOrEqual(budget)
  },
)
