/* A thread of `make sim`: runs the seeds that it is sent, and answers with a summary of each. */

import { parentPort, workerData } from 'node:worker_threads'
import { JOB_MODES, simulate } from '../jobs/simulated/modes.ts'
import { attemptsOf } from './attempts.ts'
import type { Tally } from './checkers/excuses.ts'
import { runGrowth } from './growth/growth-run.ts'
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

async function run(seed: number) {
  if (workerData === 'growth') return { ...(await runGrowth(seed)), tally: {}, attempts: new Map() }
  if (JOB_MODES.has(workerData))
    return { ...(await simulate(JOB_MODES.get(workerData)!(seed))), tally: {}, attempts: new Map() }
  const plan = FAMILIES.get(workerData)!(seed)
  const outcome = await runPlan(plan)
  return { ...outcome, attempts: attemptsOf(plan, outcome.trace) }
}

parentPort!.on('message', async (seed: number) => {
  const { violation, virtualMs, healedAfterMs, acknowledged, tally, attempts } = await run(seed)
  const failure = violation && `${violation.rule}: ${violation.message.split('\n')[0]}`
  parentPort!.postMessage({
    seed,
    failure,
    virtualMs,
    healedAfterMs,
    acknowledged,
    tally,
    attempts,
  } satisfies Summary)
})
