/*
 * `make sim`: runs a range of seeds on all processors, and lists those that fail. Given one seed, it prints
 * that run's trace; if the run fails, it shrinks the plan first.
 */
import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { SingleBar } from 'cli-progress'
import type { Summary } from './batch.ts'
import { planOf } from './scenarios/plan.ts'
import { runPlan } from './scenarios/run.ts'
import { report, shrink } from './scenarios/shrink.ts'

function replay(seed: number): boolean {
  const whole = planOf(seed)
  const { violation } = runPlan(whole)
  const plan = violation === null ? whole : shrink(whole, violation.rule)
  console.log(report(plan, runPlan(plan), Number.POSITIVE_INFINITY))
  return violation === null
}

async function sweep(first: number, last: number): Promise<boolean> {
  const format = '{bar} {value}/{total} seeds, {failed} failed, {eta_formatted} left'
  const bar = new SingleBar({ format, noTTYOutput: true, notTTYSchedule: 60_000, etaBuffer: 200 })
  const all: Summary[] = []
  let next = first
  let failed = 0
  const work = async (): Promise<void> => {
    const worker = new Worker(new URL('./batch.ts', import.meta.url), {
      resourceLimits: { maxYoungGenerationSizeMb: 192 },
    })
    while (next <= last) {
      worker.postMessage(next++)
      const [summary] = (await once(worker, 'message')) as [Summary]
      all.push(summary)
      if (summary.failure !== null) console.log(`\nseed ${summary.seed}: ${summary.failure}`)
      bar.increment({ failed: summary.failure === null ? failed : ++failed })
    }
    await worker.terminate()
  }
  bar.start(last - first + 1, 0, { failed })
  await Promise.all(Array.from({ length: Number(process.env.JOBS) || availableParallelism() }, work))
  bar.stop()
  console.log(totals(all, failed))
  if (failed > 0) console.log('make sim SEEDS=<seed> shrinks a failing run and prints its trace.')
  return failed === 0
}

function totals(all: readonly Summary[], failed: number): string {
  const sum = (field: 'virtualMs' | 'acknowledged'): number => all.reduce((n, each) => n + each[field], 0)
  const { user, system } = process.cpuUsage()
  const healed = all.map(({ healedAfterMs }) => healedAfterMs / 1000).sort((a, b) => a - b)
  return (
    `${all.length} seeds, ${failed} failed; ${sum('acknowledged')} writes acknowledged in ` +
    `${(sum('virtualMs') / 3_600_000).toFixed(1)} simulated hours, ` +
    `${Math.round(sum('virtualMs') / ((user + system) / 1000))} times the processor time. Healed after ` +
    `${healed[healed.length >> 1]!.toFixed(1)} s (median), ${healed.at(-1)!.toFixed(1)} s at most.`
  )
}

const [, first, last] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(process.argv[2] ?? '') ?? []
if (first === undefined || Number(last) < Number(first)) {
  console.error('SEEDS must be a number, or a range such as 1-1000.')
  process.exitCode = 2
} else if (!(last === undefined ? replay(Number(first)) : await sweep(Number(first), Number(last)))) {
  process.exitCode = 1
}
