/* One process, from its start to its end: the events that are meant for it arrive only while it lives. */
import type { Timer, Timers } from '../../../shared/ports/timers.ts'
import type { VirtualClock } from '../clock.ts'

/** How long a round of the event loop takes. Not zero, so that time passes while a process is busy. */
const ROUND_MS = 0.01

export class Life implements Timers {
  readonly host: string
  alive = true
  /** What the system does when the process ends, such as closing its sockets. */
  readonly atEnd = new Set<() => void>()
  private readonly time: VirtualClock

  constructor(time: VirtualClock, host: string) {
    this.time = time
    this.host = host
  }

  /** An event for this process. */
  in(ms: number, run: () => void): void {
    this.time.after(ms, () => this.alive && run())
  }

  after(ms: number, run: () => void): Timer {
    let wanted = true
    this.in(Math.max(1, ms), () => wanted && run())
    return { cancel: () => (wanted = false) }
  }

  every(ms: number, run: () => void): Timer {
    const tick = (): void => {
      timer = this.after(ms, tick)
      run()
    }
    let timer = this.after(ms, tick)
    return { cancel: () => timer.cancel() }
  }

  soon(run: () => void): void {
    this.in(ROUND_MS, run)
  }

  /** Work takes no virtual time. */
  idleMs(): number {
    return this.time.now
  }

  close(): void {
    this.alive = false
    for (const clean of [...this.atEnd]) clean()
    this.atEnd.clear()
  }
}
