/**
 * One timer for all periodic work of a thread. An idle process spends most of its CPU time on waking up with
 * cold caches. So periods begin at multiples of 100 ms on the machine's monotonic clock: a process wakes once
 * for all of them, and the processes of one machine are awake when their messages arrive.
 */
import type { Timer } from '../ports/timers.ts'

const GRID_MS = 100
/** Like Node's intervals, periods are a little long: after ten of 100 ms, a clock shows a whole second. */
const STRETCH = 1.01
/** Node's timers count whole milliseconds. */
const EARLY_MS = 1

interface Job {
  readonly periodMs: number
  readonly keepsAlive: boolean
  readonly run: (lateMs: number) => void
  dueMs: number
}

export class Beat {
  private readonly jobs = new Set<Job>()
  private readonly now: () => number
  /** Jobs outlive a test, so the beat must not move to the fake timers of the next. */
  private readonly timers = { setTimeout, clearTimeout }
  private timeout: NodeJS.Timeout | undefined

  constructor(now: () => number) {
    this.now = now
  }

  /** The first period may be up to 100 ms shorter. Calls that a stall has missed are not made up. */
  every(ms: number, run: Job['run'], { keepsAlive = false }: { keepsAlive?: boolean } = {}): Timer {
    const periodMs = ms * STRETCH
    const gridMs = Math.min(ms, GRID_MS) * STRETCH
    const dueMs = Math.floor((this.now() + EARLY_MS + periodMs) / gridMs) * gridMs
    const job = { periodMs, keepsAlive, run, dueMs }
    this.jobs.add(job)
    this.arm()
    return { cancel: () => void (this.jobs.delete(job) && this.arm()) }
  }

  private readonly ring = (): void => {
    const now = this.now()
    for (const job of this.jobs) {
      const lateMs = now - job.dueMs
      if (lateMs <= -EARLY_MS) continue
      job.dueMs += job.periodMs * Math.ceil((lateMs + EARLY_MS) / job.periodMs)
      job.run(Math.max(0, lateMs))
    }
    this.arm()
  }

  private arm(): void {
    this.timers.clearTimeout(this.timeout)
    if (this.jobs.size === 0) return
    let dueMs = Number.POSITIVE_INFINITY
    let keepsAlive = false
    for (const job of this.jobs) {
      dueMs = Math.min(dueMs, job.dueMs)
      keepsAlive ||= job.keepsAlive
    }
    this.timeout = this.timers.setTimeout(this.ring, Math.max(1, Math.round(dueMs - this.now())))
    if (!keepsAlive) this.timeout.unref()
  }
}

export const beat: Beat = new Beat(() => {
  const time = process.hrtime()
  return time[0] * 1000 + time[1] / 1e6
})
