/* Seeds of the runs with a record that have shown a fault of the tool or the servers. */
import { expect, test } from 'vitest'
import { runPlan } from '../scenarios/run-plan.ts'
import { membersPlanOf } from './plan.ts'

test.each([
  ['a command ends although a learner has been promoted by hand', 180],
  ['a primary that has moved takes its entry along', 351],
  ['the record outlasts a kill of all right after the founding', 723],
  ['a founding goes on at the only voter that has its record', 10_328],
])('%s', async (_, seed) => {
  expect((await runPlan(membersPlanOf(seed))).violation).toBe(null)
})
