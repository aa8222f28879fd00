/* One process, from its start to its end: the events that are meant for it arrive only while it lives. */
import type { Timer, Timers } from '../../../shared/ports/timers.ts'
import type { VirtualClock } from './clock.ts'

/** How long a round of the event loop takes. Not zero, so that time passes while a process is busy. */
const ROUND_MS = 0.01
const BLOCKED_POLL_MS = 10

export class Life implements Timers {
  readonly host: string
  alive = true
  /** What the system does when the process ends, such as closing its sockets. */
  readonly atEnd = new Set<() => void>()
  private readonly time: VirtualClock
  /** While the process is stopped: the events that wait for it. */
  private inbox: (() => void)[] | null = null
  private pausedUntil = 0
  private blockedUntil = 0
  /** When the work ends that blocks the serving thread. */
  private worksUntil = 0
  private readonly threads: Life[] = []

  constructor(time: VirtualClock, host: string) {
    this.time = time
    this.host = host
  }

  /** An event for this process. */
  in(ms: number, run: () => void): void {
    this.time.after(ms, () => this.now(run))
  }

  /** Runs an event at once, or when the process continues. */
  now(run: () => void): void {
    if (this.inbox !== null) this.inbox.push(run)
    else if (this.alive) run()
  }

  get isPaused(): boolean {
    return this.inbox !== null
  }

  /** SIGSTOP, for all threads. */
  pause(ms: number): void {
    for (const thread of this.threads) thread.pause(ms)
    this.holdEvents(ms)
  }

  /**
   * The running event takes so much longer. Its code goes on at once, but reads the clock of the end, and what
   * it sends from here on leaves only then.
   */
  work(ms: number): void {
    const leftMs = this.clockMs - this.time.now + ms
    this.worksUntil = this.time.now + leftMs
    this.holdEvents(leftMs)
  }

  get isWorking(): boolean {
    return this.time.now < this.worksUntil
  }

  /** The virtual time, as the code of this thread sees it. */
  get clockMs(): number {
    return Math.max(this.time.now, this.worksUntil)
  }

  /** Another thread of this process. */
  startThread(): Life {
    const thread = new Life(this.time, this.host)
    this.threads.push(thread)
    this.atEnd.add(() => thread.close())
    return thread
  }

  private holdEvents(ms: number): void {
    this.inbox ??= []
    this.pausedUntil = Math.max(this.pausedUntil, this.time.now + ms)
    this.time.after(ms, () => this.time.now >= this.pausedUntil && this.resume())
  }

  /** Ends the pause of this thread. */
  resume(): void {
    const { inbox } = this
    this.inbox = null
    this.pausedUntil = 0
    for (const run of inbox ?? []) this.now(run)
  }

  /**
   * A system call takes `ms`, and then for as long as it `hangs`. The code on the stack cannot wait, so it runs
   * to its end; but nothing that the process has sent arrives, and nothing else happens in it.
   */
  block(ms: number, hangs: () => boolean): void {
    const { time } = this
    this.blockedUntil = Math.max(this.blockedUntil, time.now) + (hangs() ? BLOCKED_POLL_MS : ms)
    time.after(this.blockedMs, () => this.alive && this.blockedMs === 0 && hangs() && this.block(0, hangs))
    this.pause(this.blockedMs)
  }

  get blockedMs(): number {
    return this.alive ? Math.max(0, Math.ceil(this.blockedUntil - this.time.now - ROUND_MS)) : 0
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

  /** Background work takes no virtual time. */
  idleMs(): number {
    return this.time.now
  }

  close(): void {
    this.alive = false
    for (const clean of [...this.atEnd]) clean()
    this.atEnd.clear()
  }
}
