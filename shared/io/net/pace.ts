/**
 * Spreads work of one kind over the rounds of the event loop. A round reads every socket that is ready, so
 * thousands that become ready together would keep heartbeats and all other clients waiting.
 */
import { soon } from '../loop/own-loop.ts'

export class Pace {
  private readonly perRound: number
  /** The oldest first. */
  private readonly waiting = new Set<() => void>()
  private admitted = 0
  private isScheduled = false

  constructor(perRound: number) {
    this.perRound = perRound
  }

  /** Whether one more piece of work may be done at once; if so, it is counted. */
  admits(): boolean {
    if (this.waiting.size > 0 || this.admitted === this.perRound) return false
    this.admitted++
    this.schedule()
    return true
  }

  /** Does the work at the end of a round, after all that waits. */
  defer(work: () => void): void {
    this.waiting.add(work)
    this.schedule()
  }

  cancel(work: () => void): void {
    this.waiting.delete(work)
  }

  private schedule(): void {
    if (!this.isScheduled) soon(this.endRound)
    this.isScheduled = true
  }

  private readonly endRound = (): void => {
    for (const work of this.waiting.values().take(this.perRound - this.admitted)) {
      this.waiting.delete(work)
      work()
    }
    this.admitted = 0
    this.isScheduled = false
    if (this.waiting.size > 0) this.schedule()
  }
}
