/* The random numbers of simulations and tests: the seed determines the whole run. */
import type { Random } from '../../../shared/ports/random.ts'

export class SeededRandom implements Random {
  private state: number

  constructor(seed: number) {
    this.state = (Math.imul(seed + 1, 0x9e3779b1) ^ 0x5bf03635) >>> 0
  }

  /** Begins at this state, where the constructor scrambles its seed first. */
  static fromState(state: number): SeededRandom {
    const random = new SeededRandom(0)
    random.state = state >>> 0
    return random
  }

  /** One that draws the same numbers from here on. */
  copy(): SeededRandom {
    return SeededRandom.fromState(this.state)
  }

  /** Uniform in [0, 1). */
  unit(): number {
    this.state = (this.state + 0x6d2b79f5) >>> 0
    let t = this.state
    t = Math.imul(t ^ (t >>> 15), t | 1)
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61)
    return ((t ^ (t >>> 14)) >>> 0) / 2 ** 32
  }

  below(bound: number): number {
    return Math.floor(this.unit() * bound)
  }

  /** A whole number in [from, to]. */
  between(from: number, to: number): number {
    return from + Math.floor(this.unit() * (to - from + 1))
  }

  chance(probability: number): boolean {
    return this.unit() < probability
  }

  pick<T>(items: readonly T[]): T {
    return items[this.between(0, items.length - 1)]!
  }

  hex(digits: number): string {
    let text = ''
    while (text.length < digits) text += this.between(0, 15).toString(16)
    return text
  }
}
