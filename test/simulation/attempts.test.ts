/* Faults and trials that do nothing are noticed. `seeds.test.ts` demands that each applies in each mode. */
import { expect, test } from 'vitest'
import { Attempts, attemptsOf, RUNS_MAX } from './attempts.ts'
import { type QuorumPlan, quorumPlanOf } from './quorum/plan.ts'
import { runPlan } from './scenarios/run-plan.ts'

test('three servers without files cannot shrink, and no disk of theirs hangs', async () => {
  const { setup, quorum } = quorumPlanOf(1)
  const plan: QuorumPlan = {
    seed: 1,
    setup: { ...setup, servers: 3, directives: ['appendonly no', 'save ""'] },
    quorum: { ...quorum, mode: 'receipt', late: false },
    faults: (['remove', 'failing fsync', 'scripts'] as const).map(kind => ({
      atMs: 500,
      kind,
      ms: 500,
      dice: 1,
    })),
    trial: "the primary's disk hangs",
  }
  const ofRun = attemptsOf(plan, (await runPlan(plan)).trace)
  const attempts = new Attempts()
  for (let runs = 1; runs < RUNS_MAX; runs++) attempts.add(ofRun)
  expect(attempts.neverApplied).toEqual([])
  attempts.add(ofRun)
  expect(attempts.neverApplied).toEqual(['remove', 'failing fsync', "trial: the primary's disk hangs"])
})
