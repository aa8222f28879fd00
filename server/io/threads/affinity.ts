/**
 * Keeps the main thread's processor free during a snapshot, on a Linux machine with few processors. While the
 * worker occupies one of two, V8's helper threads compile on the other, and the scheduler lets a request wait
 * behind them until its next tick, up to 4 ms. So the worker and the helpers share the other processors.
 *
 * The main thread's own affinity never changes. It is the base of all others, so `taskset` still holds.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { getAffinity, setAffinity } from '../../../shared/io/libc.ts'

/** With more processors than this, the scheduler finds an idle one by itself. */
const PROCESSORS_MAX = 4
/**
 * A worker that has waited for a processor for this share of a period competes with another program. It then
 * gets all processors again, so that the snapshot is not delayed.
 */
const STARVED_SHARE = 0.75
const PERIOD_MS = 200
/** The calling thread, for `setAffinity`. */
const SELF = 0

/** The times by which starvation is judged. */
interface Times {
  nowMs(): number
  waitedMs(): number
}

/** The worker's and the helpers' absence from one processor. Used by the worker thread. */
export class Confinement {
  private readonly times: Times
  /** Start of the current period, and `waitedMs` then. */
  private periodAt = 0
  private waited = 0
  private active = false

  /** Begins it; does nothing where it is unnecessary or impossible. */
  constructor(times: Times = { nowMs: () => performance.now(), waitedMs }) {
    this.times = times
    const all = getAffinity(process.pid)
    if (all.length < 2 || all.length > PROCESSORS_MAX) return
    const main = mainProcessor()
    this.waited = this.times.waitedMs()
    if (!all.includes(main) || Number.isNaN(this.waited)) return
    this.active = true
    this.periodAt = this.times.nowMs()
    const others = all.filter(processor => processor !== main)
    for (const thread of [...helperThreads(), SELF]) setAffinity(thread, others)
  }

  /** Must be called every few milliseconds of work: ends the confinement if the worker starves. */
  check(): void {
    const elapsed = this.times.nowMs() - this.periodAt
    if (!this.active || elapsed < PERIOD_MS) return
    const waited = this.times.waitedMs()
    if (!(waited - this.waited < STARVED_SHARE * elapsed)) this.end()
    this.periodAt += elapsed
    this.waited = waited
  }

  end(): void {
    if (!this.active) return
    this.active = false
    setAffinity(SELF, getAffinity(process.pid))
    releaseHelpers()
  }
}

/** Gives V8's helper threads the main thread's affinity. The main thread calls it for a worker that died. */
export function releaseHelpers(): void {
  const all = getAffinity(process.pid)
  if (all.length > PROCESSORS_MAX) return
  for (const thread of helperThreads()) setAffinity(thread, all)
}

let helpers: number[] = []

/** The IDs of V8's helper threads. Node starts them with the process, and they never change. */
function helperThreads(): number[] {
  if (helpers.length > 0) return helpers
  try {
    const threads = readdirSync('/proc/self/task').map(Number)
    helpers = threads.filter(thread => readProc(`self/task/${thread}/comm`).includes('V8Worker'))
  } catch {
    // Not Linux, or no descriptor is left.
  }
  return helpers
}

/** The processor on which the main thread last ran (field 39 in proc_pid_stat(5)); NaN when unknown. */
function mainProcessor(): number {
  const stat = readProc(`self/task/${process.pid}/stat`)
  // The second field is the thread's name in parentheses, which may contain spaces.
  return Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[36])
}

/** How long the calling thread has been ready to run without a processor; NaN when unknown. */
function waitedMs(): number {
  return Number(readProc('thread-self/schedstat').split(' ')[1]) / 1e6
}

/** A file below /proc; empty if it cannot be read. */
function readProc(path: string): string {
  try {
    return readFileSync(`/proc/${path}`, 'latin1')
  } catch {
    return ''
  }
}
