/**
 * Rates over the last sixteen samples, as in INFO's instantaneous_ fields, with one sample every 100 ms. Most
 * rates are per second; a total can also be divided by another total.
 */
const SAMPLES = 16

export class Rate {
  private readonly samples = new Float64Array(SAMPLES)
  private next = 0
  private lastTotal = 0
  private lastAt = 0
  private readonly factor: number

  /** `factor`: how many units of `sample`'s second argument make one unit of the rate. */
  constructor(factor = 1000) {
    this.factor = factor
  }

  /**
   * Adds a sample of the total, taken at `now` ms or at a count of something else. If the total fell, it was
   * reset.
   */
  sample(total: number, now: number): void {
    const ms = now - this.lastAt
    if (this.lastAt > 0 && ms > 0) {
      this.samples[this.next] = (Math.max(0, total - this.lastTotal) * this.factor) / ms
      this.next = (this.next + 1) % SAMPLES
    }
    this.lastTotal = total
    this.lastAt = now
  }

  /** Per second, or per unit of `sample`'s second argument. */
  perSecond(): number {
    let sum = 0
    for (const sample of this.samples) sum += sample
    return sum / SAMPLES
  }

  reset(): void {
    this.samples.fill(0)
    this.lastAt = 0
  }
}

export class Rates {
  readonly commands = new Rate()
  readonly netIn = new Rate()
  readonly netOut = new Rate()
  readonly replIn = new Rate()
  readonly replOut = new Rate()
  /** Growth of the command log, in bytes. */
  readonly log = new Rate()
  /** Turns of the event loop, and microseconds per turn. */
  readonly loopCycles = new Rate()
  readonly loopUsec = new Rate(1)

  /** Forgets all samples (CONFIG RESETSTAT). */
  reset(): void {
    for (const rate of Object.values(this) as Rate[]) rate.reset()
  }
}
