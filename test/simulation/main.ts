/*
 * `make sim`: runs a range of seeds on all processors, and lists those that fail. Given one seed, it prints
 * that run's trace; if the run fails, it shrinks the plan first. `NODES=n` makes that a cluster of this size.
 */

import { once } from 'node:events'
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { SingleBar } from 'cli-progress'
import { JOB_MODES, mistakeInSteps, replayJobs } from '../jobs/simulated/modes.ts'
import { Attempts } from './attempts.ts'
import type { Summary } from './batch.ts'
import { EXCUSES, STEPS, type Tally } from './checkers/excuses.ts'
import { largeClusterPlanOf } from './cluster/plan.ts'
import { EXTENTS } from './damage/plan.ts'
import { replayGrowth } from './growth/growth-run.ts'
import { FAMILIES, runPlan } from './scenarios/run-plan.ts'
import { report, shrink } from './scenarios/shrink.ts'

const MODES = [...FAMILIES.keys(), ...JOB_MODES.keys(), 'growth']

const [, , seeds = '', mode = 'async'] = process.argv
const nodes = Number(process.env.NODES ?? 0)

async function replay(seed: number): Promise<boolean> {
  if (JOB_MODES.has(mode)) return replayJobs(JOB_MODES.get(mode)!(seed))
  if (mode === 'growth') return replayGrowth(seed)
  const whole = nodes === 0 ? FAMILIES.get(mode)!(seed) : largeClusterPlanOf(seed, nodes)
  const outcome = await runPlan(whole)
  const { violation } = outcome
  const plan = violation === null || nodes > 0 ? whole : await shrink(whole, violation.rule)
  console.log(report(plan, plan === whole ? outcome : await runPlan(plan), Number.POSITIVE_INFINITY))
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
      workerData: mode,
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
  if (!FAMILIES.has(mode)) return failed === 0
  console.log(uses(all, 'excuse', EXCUSES))
  console.log(uses(all, "operator's step", STEPS))
  const haveApplied = printAttempts(all)
  if (failed > 0)
    console.log(`make sim MODE=${mode} SEEDS=<seed> shrinks a failing run and prints its trace.`)
  return failed === 0 && haveApplied
}

function totals(all: readonly Summary[], failed: number): string {
  const sum = (field: 'virtualMs' | 'acknowledged'): number => all.reduce((n, each) => n + each[field], 0)
  const { user, system } = process.cpuUsage()
  const seconds = (user + system) / 1e6
  const healed = all.map(({ healedAfterMs }) => healedAfterMs / 1000).sort((a, b) => a - b)
  return (
    `${all.length} seeds, ${failed} failed; ` +
    `${sum('acknowledged')} writes acknowledged in ` +
    `${(sum('virtualMs') / 3_600_000).toFixed(1)} simulated hours, ` +
    `${Math.round(sum('virtualMs') / 1000 / seconds)} times the processor time ` +
    `(${(all.length / seconds).toFixed(1)} seeds a second). Healed after ` +
    `${healed[healed.length >> 1]!.toFixed(1)} s (median), ${healed.at(-1)!.toFixed(1)} s at most.`
  )
}

function row(name: string, runs: unknown, times: unknown): string {
  return `${name.padEnd(50)}${String(runs).padStart(8)}${String(times).padStart(10)}`
}

/** Returns whether each has applied, or was attempted too rarely to tell. */
function printAttempts(all: readonly Summary[]): boolean {
  const attempts = new Attempts()
  for (const summary of all) attempts.add(summary.attempts)
  const rows = [...attempts.counts].map(([name, { runs, applied }]) => row(`  ${name}`, runs, applied))
  console.log(['', row('fault, strain or trial', 'runs', 'applied'), ...rows.sort()].join('\n'))
  for (const name of attempts.neverApplied) console.log(`FAILED, because this never applies: ${name}`)
  return attempts.neverApplied.length === 0
}

function uses(all: readonly Summary[], heading: string, sentences: object): string {
  const rows = Object.keys(sentences).map(name => {
    const counts = all.map(({ tally }) => tally[name as keyof Tally] ?? 0).filter(Boolean)
    return row(
      `  ${name}`,
      counts.length,
      counts.reduce((sum, n) => sum + n, 0),
    )
  })
  return ['', row(heading, 'runs', 'times'), ...rows].join('\n')
}

const [, first, last] = /^(\d{1,9})(?:-(\d{1,9}))?$/.exec(seeds) ?? []
if (first === undefined || Number(last) < Number(first)) {
  console.error('SEEDS must be a number, or a range such as 1-1000.')
  process.exitCode = 2
} else if (!MODES.includes(mode)) {
  console.error(`MODE must be ${MODES.join(' or ')}.`)
  process.exitCode = 2
} else if (mistakeInSteps() !== null) {
  console.error(mistakeInSteps())
  process.exitCode = 2
} else if (process.env.DAMAGE && !EXTENTS.some(extent => extent === process.env.DAMAGE)) {
  console.error(`DAMAGE must be ${EXTENTS.join(' or ')}.`)
  process.exitCode = 2
} else if (
  nodes !== 0 &&
  !(Number.isInteger(nodes) && nodes >= 6 && nodes <= 250 && mode === 'cluster' && !last)
) {
  console.error('NODES must be from 6 to 250, with MODE=cluster and one seed.')
  process.exitCode = 2
} else if (!(last === undefined ? await replay(Number(first)) : await sweep(Number(first), Number(last)))) {
  process.exitCode = 1
}
