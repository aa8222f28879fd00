/* The modes `jobs` and `job-pairs` of `make sim`. `STEPS` takes the place of a seed's own sequence. */
import { judge, type Verdict } from '../judge.ts'
import type { Jobs } from '../manual/jobs.ts'
import { type Plan, pairsOf, planFrom, sequenceOf } from '../plan.ts'
import { SimulatedTestbed } from './testbed.ts'

export interface Outcome extends Verdict {
  readonly virtualMs: number
  readonly trace: readonly string[]
}

const SLOW_SYNC_MS = 60

const wordsOf = (seed: number): string => `${seed % 3 === 0 ? 'slow-disks ' : ''}${sequenceOf(seed).words}`

export const JOB_MODES = new Map<string, (seed: number) => Plan>([
  ['jobs', seed => planFrom(seed, process.env.STEPS || wordsOf(seed))],
  ['job-pairs', pairsOf],
])

export function mistakeInSteps(): string | null {
  try {
    return planFrom(0, process.env.STEPS ?? '').variant.tls
      ? 'The simulator has no TLS; use make lab PART=jobs.'
      : null
  } catch (error) {
    return (error as Error).message
  }
}

export async function simulate(plan: Plan, jobs?: Jobs): Promise<Outcome> {
  using bed = new SimulatedTestbed(plan.seed)
  if (plan.variant.slowDisks) bed.syncMs = SLOW_SYNC_MS
  const verdict = await judge(bed, plan, jobs)
  const short = (text: string): string => text.replaceAll(`${bed.directory}/`, '')
  if (verdict.violation !== null) verdict.violation.message = short(verdict.violation.message)
  // The JSON that the checks ask for would bury the rest.
  const trace = bed.world.trace
    .filter(line => !/^ *\S+ operator ([[{]|\S+ \w+ EVENTS)/.test(line))
    .map(line => short(line).replace(/[^\n -~]/g, '?'))
  return { ...verdict, virtualMs: bed.world.time.now, trace }
}

export function report({ seed, words }: Plan, { violation, trace }: Outcome, lines = 80): string {
  const verdict =
    violation === null ? 'all rules hold' : `the rule "${violation.rule}" is broken: ${violation.message}`
  return [
    ...trace.slice(-lines),
    '',
    `Seed ${seed}: ${verdict}`,
    `make sim MODE=jobs SEEDS=${seed} STEPS="${words}"`,
  ].join('\n')
}

/** Prints the whole trace, and returns whether all rules hold. */
export async function replayJobs(plan: Plan): Promise<boolean> {
  const outcome = await simulate(plan)
  console.log(report(plan, outcome, Infinity))
  return outcome.violation === null
}
