// CI ends within half an hour on two cores, and `make test` within five minutes.
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { TestMap } from '../../.ci/changes.ts'
import { recordedCosts } from '../../.ci/costs.ts'
import { passesOf } from '../../.ci/passes.ts'

/** CPU seconds. Of the 3,600 that two cores have, the rest is for installing, building, checking and vitest itself. */
const BUDGETS = { short: 420, long: 4500 }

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
