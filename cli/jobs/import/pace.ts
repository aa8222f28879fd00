/** A limit on keys or bytes a second. */
import { nowMs, sleep } from '../../core/io/ports.ts'

/** How much unused time may be made up for. */
const BURST_MS = 100

export class Pace {
  private readonly perSecond: number
  private paidUntil = 0

  constructor(perSecond = Infinity) {
    this.perSecond = perSecond
  }

  /** The amount to take at a time, for an even load. */
  portion(most: number): number {
    return Math.min(most, Math.ceil((this.perSecond * BURST_MS) / 1000))
  }

  async spend(amount: number): Promise<void> {
    const now = nowMs()
    this.paidUntil = Math.max(this.paidUntil, now - BURST_MS) + (1000 * amount) / this.perSecond
    if (this.paidUntil > now) await sleep(this.paidUntil - now)
  }
}
