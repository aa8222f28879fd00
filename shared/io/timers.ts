/** Node's timers. */
import type { Timer, Timers } from '../ports/timers.ts'

/** The longest delay of a timer, ms. */
export const TIMER_MAX = 0x7fffffff

export class SystemTimers implements Timers {
  private readonly pending = new Set<NodeJS.Timeout>()
  private closed = false

  after(ms: number, run: () => void): Timer {
    const ring = (): void => {
      this.pending.delete(timeout)
      run()
    }
    const timeout = setTimeout(ring, Math.min(Math.max(1, ms), TIMER_MAX)).unref()
    return this.track(timeout)
  }

  every(ms: number, run: () => void): Timer {
    return this.track(setInterval(run, ms))
  }

  soon(run: () => void): void {
    if (!this.closed) setImmediate(run)
  }

  idleMs(): number {
    return performance.eventLoopUtilization().idle
  }

  close(): void {
    this.closed = true
    for (const timeout of this.pending) clearTimeout(timeout)
    this.pending.clear()
  }

  private track(timeout: NodeJS.Timeout): Timer {
    if (this.closed) clearTimeout(timeout)
    else this.pending.add(timeout)
    return {
      cancel: () => {
        this.pending.delete(timeout)
        clearTimeout(timeout)
      },
    }
  }
}
