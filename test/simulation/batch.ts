/* A thread of `make sim`: runs the seeds that it is sent, and answers with a summary of each. */
import { parentPort, workerData } from 'node:worker_threads'
import { FAMILIES, runPlan } from './scenarios/run-plan.ts'

export interface Summary {
  readonly seed: number
  readonly failure: string | null
  readonly virtualMs: number
  readonly healedAfterMs: number
  readonly acknowledged: number
  readonly lossAccepted: boolean
}

const planOf = FAMILIES.get(workerData)!

parentPort!.on('message', (seed: number) => {
  const { violation, virtualMs, healedAfterMs, acknowledged, lossAccepted } = runPlan(planOf(seed))
  const failure = violation && `${violation.rule}: ${violation.message.split('\n')[0]}`
  parentPort!.postMessage({
    seed,
    failure,
    virtualMs,
    healedAfterMs,
    acknowledged,
    lossAccepted,
  } satisfies Summary)
})
