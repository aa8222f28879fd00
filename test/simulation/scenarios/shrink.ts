/* Makes a failing plan as small as possible while it still breaks the same rule, and describes it. */
import type { Hooks, Outcome } from './run.ts'
import { type AnyPlan, runPlan } from './run-plan.ts'

/** Lines of a trace that a report shows, from its end. */
const TRACE_LINES = 150

/** Lines that say nothing about the course of a run. */
const NOISE = [
  'Sentinel new configuration saved',
  'MASTER <-> REPLICA sync started',
  'Non blocking connect for SYNC',
  'Master replied to PING',
  'Caching the disconnected master',
  'Before turning into a replica',
  'Server initialized',
  'Snapshot of ',
]

export async function shrink<P extends AnyPlan>(plan: P, rule: string, hooks?: Hooks): Promise<P> {
  for (const smaller of simpler(plan)) {
    if ((await runPlan(smaller, hooks)).violation?.rule === rule) return shrink(smaller, rule, hooks)
  }
  return plan
}

/** The plans that are one step simpler, the greatest steps first. */
function* simpler<P extends AnyPlan>(plan: P): Generator<P> {
  const { faults, setup } = plan
  if (plan.documents !== undefined) yield { ...plan, documents: undefined }
  for (let size = Math.ceil(faults.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let at = 0; at < faults.length; at += size) yield { ...plan, faults: faults.toSpliced(at, size) }
  }
  for (const at of setup.directives.keys()) {
    yield { ...plan, setup: { ...setup, directives: setup.directives.toSpliced(at, 1) } }
  }
  if ('shards' in setup) return
  if (setup.sentinels > 3) yield { ...plan, setup: { ...setup, sentinels: 3 } }
  if (setup.servers > 3) yield { ...plan, setup: { ...setup, servers: 3 } }
}

/** What went wrong, the end of the trace, and the plan in the form in which a test keeps it. */
export function report(plan: AnyPlan, { violation, trace }: Outcome, lines = TRACE_LINES): string {
  const seen = new Map<string, number>()
  const told = trace.filter(line => {
    if (line.includes(' * ')) seen.clear()
    // A process that keeps trying says the same again and again.
    const text = line.slice(10)
    seen.set(text, (seen.get(text) ?? 0) + 1)
    return seen.get(text)! <= 2 && !NOISE.some(noise => line.includes(noise))
  })
  const verdict =
    violation === null ? 'all rules hold' : `the rule "${violation.rule}" is broken: ${violation.message}`
  const short = told.slice(-lines).map(line => line.replace(/\b([0-9a-f]{6})[0-9a-f]{34}\b/g, '$1'))
  return [...short, '', `Seed ${plan.seed}: ${verdict}`, `Plan: ${JSON.stringify(plan)}`].join('\n')
}
