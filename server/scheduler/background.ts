/**
 * All background work of the server (freeing, expiry, large replies, saves, bases of append only files, full
 * syncs sent and received) in one place, so that together it does not exceed its share of the time.
 * `server/engine/slices.ts` decides how much that is; here are the timers.
 *
 * - A slice runs at the end of a turn, when the turn's replies have left; never inside a suspended script.
 * - While requests come, and for a while after the last one, the thread sleeps for a millisecond between
 *   slices. A client on the same machine may need our processor to send its next request, and the scheduler
 *   makes a thread that never sleeps wait 4 to 6 ms behind the others, as measured.
 * - While no requests come, or only single ones, each round of the event loop has a slice.
 * - A client waits for a large reply (`eager`): such work pauses only after a slice during which requests
 *   came.
 */

import type { Timer } from '../../shared/ports/timers.ts'
import { nextLoad, SLICE_US, sliceUs } from '../engine/slices.ts'
import type { Turns } from './turns.ts'

/**
 * Requests with shorter intervals than this, in us, are a load: more are probably on their way. Single
 * requests (from a monitor, a sentinel's PING) are served between two slices and slow nothing down.
 */
const QUIET_US = 10_000
const PAUSE_MS = 1

export interface Work {
  /** Works for about `budgetUs`; true when there is more to do at once. Runs in a turn. */
  slice(budgetUs: number): boolean
  /** A client waits for this work. */
  readonly eager?: boolean
  /** Whether it can begin something new now: it then gets the next slice, without a pause. */
  begins?(): boolean
  /** How urgently it must end, 0 to 1. */
  urgency?(): number
}

export class Background {
  private readonly turns: Turns
  /** Number of requests that have run. */
  private readonly served: () => number
  /** Work that has more to do, in the order of its turns. */
  private readonly active: Work[] = []
  private timer: Timer | null = null
  /** Whether a slice is scheduled. */
  private scheduled = false
  private load = 0
  /** Measurements at the end of the last slice. */
  private endedUs = 0
  private idleMs = 0
  private requests = 0
  /** When a slice last found new requests, and until when they count as a load. */
  private askedUs = Number.NEGATIVE_INFINITY
  private loadedUntilUs = Number.NEGATIVE_INFINITY

  constructor(turns: Turns, served: () => number) {
    this.turns = turns
    this.served = served
  }

  /** Registers `work`; returns a function that asks for slices, which `work` gets until it returns false. */
  add(work: Work): () => void {
    return () => {
      if (work.begins?.()) this.begin(work)
      if (this.active.includes(work)) return
      this.active.push(work)
      if (this.scheduled) return
      this.look()
      this.schedule()
    }
  }

  /** Whether no requests come, or only single ones. */
  get isQuiet(): boolean {
    return this.turns.clock.monotonicUs() >= this.loadedUntilUs
  }

  /** Gives `work` the next slice, at the end of this turn. */
  private begin(work: Work): void {
    const at = this.active.indexOf(work)
    if (at >= 0) this.active.splice(at, 1)
    this.active.unshift(work)
    if (!this.scheduled) this.look()
    this.scheduled = true
    this.turns.afterwards(this.run)
  }

  /** Begins to measure the time outside slices. */
  private look(): void {
    this.endedUs = this.turns.clock.monotonicUs()
    this.idleMs = this.turns.timers.idleMs()
  }

  private schedule(): void {
    this.scheduled = true
    if (!this.pauses()) return this.turns.afterwards(this.run)
    this.timer?.cancel()
    this.timer = this.turns.timers.after(PAUSE_MS, this.ring)
  }

  /** Whether the thread sleeps before the next slice. */
  private pauses(): boolean {
    const asked = this.served() !== this.requests
    if (asked) {
      if (this.endedUs - this.askedUs < QUIET_US) this.loadedUntilUs = this.endedUs + QUIET_US
      this.askedUs = this.endedUs
    }
    this.requests = this.served()
    if (this.active[0]!.eager) return asked
    return this.endedUs < this.loadedUntilUs
  }

  private readonly ring = (): void => {
    this.turns.afterwards(this.run)
  }

  private readonly run = (): void => {
    const work = this.active.shift()
    // The work that the timer was set for may already have had its slice.
    if (work === undefined) return
    if (work.slice(this.budgetUs(work))) this.active.push(work)
    this.look()
    this.scheduled = this.active.length > 0
    if (this.scheduled) this.schedule()
  }

  private budgetUs(work: Work): number {
    const now = this.turns.clock.monotonicUs()
    // Without a load, the loop must not wait between slices, because that would look like one.
    if (work.eager || this.isQuiet) return SLICE_US
    const outside = {
      elapsedUs: now - this.endedUs,
      idleUs: (this.turns.timers.idleMs() - this.idleMs) * 1000,
    }
    this.load = nextLoad(this.load, outside)
    return sliceUs(this.load, work.urgency?.() ?? 0, outside)
  }
}
