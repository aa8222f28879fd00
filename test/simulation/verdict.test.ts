/* The rule that the verdict is never healthy after writes have failed for 3 s. */
import { expect, test, vi } from 'vitest'
import type { Node } from '../../server/node/create-node.ts'
import { VerdictChecker } from './checkers/verdict.ts'
import { shardPlanOf } from './cluster-quorum/plan.ts'
import { quorumPlanOf } from './quorum/plan.ts'
import { runPlan } from './scenarios/run-plan.ts'

/** With these dice a primary is above its maxmemory, for longer than in any seed. */
const full = (dice: number) => [{ atMs: 500, kind: 'memory limit' as const, ms: 3700, dice }]

function blind({ health }: Node): void {
  const checkup = health.checkup.bind(health)
  health.checkup = (...args) => ({ ...checkup(...args), findings: [] })
}

test.each([
  ['sentinels', { ...quorumPlanOf(1), documents: undefined, faults: full(6) }],
  ['a cluster', { ...shardPlanOf(1), documents: undefined, faults: full(1) }],
])('with %s it holds, changes no trace, and fails for servers that hide a full memory', async (_, plan) => {
  const judged = await runPlan(plan)
  expect(judged.violation).toBe(null)
  expect((await runPlan(plan, { created: blind })).broken).toEqual(['verdict'])
  using _unjudged = vi.spyOn(VerdictChecker.prototype, 'check').mockReturnValue()
  expect((await runPlan(plan)).trace).toEqual(judged.trace)
})
