/* Runs plans with which the simulation has found a fault. */
import { expect, test } from 'vitest'
import { type AnyPlan, runPlan } from './scenarios/run-plan.ts'
import { report } from './scenarios/shrink.ts'

/** What must hold; a line of the trace that shows that the run still gets there; the plan. */
export type Find = [what: string, sign: string, plan: AnyPlan]

/** Any message more or less shifts the timing of a run, so the same faults are tried with further seeds. */
const SEEDS_MAX = 20

export function keepFinds(finds: Find[]): void {
  test.each(finds)('%s', async (_, sign, first) => {
    let trace = ''
    for (let tried = 0; tried < SEEDS_MAX && !trace.includes(sign); tried++) {
      const plan = { ...first, seed: first.seed + tried }
      const outcome = await runPlan(plan)
      expect(outcome.violation, `${outcome.violation?.rule}\n${report(plan, outcome)}`).toBe(null)
      trace = outcome.trace.join('\n')
    }
    expect(trace).toContain(sign)
  })
}
