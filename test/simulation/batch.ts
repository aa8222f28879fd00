/* A thread of `make sim`: runs the seeds that it is sent, and answers with a summary of each. */

import { parentPort, workerData } from 'node:worker_threads'
import { attemptsOf } from './attempts.ts'
import type { Tally } from './checkers/excuses.ts'
import { FAMILIES, runPlan } from './scenarios/run-plan.ts'

export interface Summary {
  readonly seed: number
  readonly failure: string | null
  readonly virtualMs: number
  readonly healedAfterMs: number
  readonly acknowledged: number
  readonly tally: Tally
  readonly attempts: ReadonlyMap<string, boolean>
}

const planOf = FAMILIES.get(workerData)!

parentPort!.on('message', async (seed: number) => {
  const plan = planOf(seed)
  const { violation, virtualMs, healedAfterMs, acknowledged, tally, trace } = await runPlan(plan)
  const failure = violation && `${violation.rule}: ${violation.message.split('\n')[0]}`
  parentPort!.postMessage({
    seed,
    failure,
    virtualMs,
    healedAfterMs,
    acknowledged,
    tally,
    attempts: attemptsOf(plan, trace),
  } satisfies Summary)
})
