/* A thread of `make sim`: runs the seeds that it is sent, and answers with a summary of each. */
import { parentPort } from 'node:worker_threads'
import { planOf } from './scenarios/plan.ts'
import { runPlan } from './scenarios/run.ts'

export interface Summary {
  readonly seed: number
  readonly failure: string | null
  readonly virtualMs: number
  readonly healedAfterMs: number
  readonly acknowledged: number
}

parentPort!.on('message', (seed: number) => {
  const { violation, virtualMs, healedAfterMs, acknowledged } = runPlan(planOf(seed))
  const failure = violation && `${violation.rule}: ${violation.message.split('\n')[0]}`
  parentPort!.postMessage({ seed, failure, virtualMs, healedAfterMs, acknowledged } satisfies Summary)
})
