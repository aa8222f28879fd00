/* Random runs of code that lacks one of the rules in test/rules/areas. They need a thread with its own modules. */
import { once } from 'node:events'
import { parentPort, workerData } from 'node:worker_threads'
import { startWorker } from '../../shared/io/typescript-modules.ts'
import { without } from '../rules/rules.ts'
import { type AnyPlan, breaks } from './scenarios/run-plan.ts'

/** See `breaks`. */
export async function breaksWithout(id: string, plans: AnyPlan[], rules: string[]): Promise<boolean> {
  await using worker = startWorker(new URL(import.meta.url), {
    execArgv: [without(id)],
    workerData: { plans, rules },
  })
  return (await once(worker, 'message'))[0]
}

if (import.meta.main) parentPort!.postMessage(await breaks(workerData.plans, workerData.rules))
