/**
 * How far the standby is behind. Time is measured on one clock, the active primary's: it is the age of the
 * oldest byte that a server lacks. All servers note when their log grew, since any may be the next primary.
 */
import type { Lag } from './core/facts.ts'
import type { Heard } from './greetings.ts'

const SAMPLES_MAX = 2048
/** When there are too many samples, they are thinned until their distance is this share of their age. */
const PRECISION = 0.02

export class LagMeter {
  private samples: { readonly at: number; readonly end: number }[] = []

  sample(at: number, end: number): void {
    const last = this.samples.at(-1)?.end ?? -1
    if (end < last) this.samples = []
    if (end === last || this.samples.push({ at, end }) <= SAMPLES_MAX) return
    let keptAt = Number.NEGATIVE_INFINITY
    this.samples = this.samples.filter(each => {
      const isKept = each.at - keptAt >= (at - each.at) * PRECISION
      if (isKept) keptAt = each.at
      return isKept
    })
  }

  /**
   * The lag within which a majority of the voters is. A voter is undefined if it has no data or was never
   * heard.
   */
  of(voters: readonly (Heard | undefined)[], now: number, end: number): Lag {
    const lags = voters.map(heard => {
      const offset = heard?.greeting.offset ?? 0
      const then = heard?.isUp ? heard : { at: now, end }
      const since = this.samples.find(each => each.end > offset)?.at ?? now
      return { ms: Math.max(0, Math.round(then.at - since)), bytes: Math.max(0, then.end - offset) }
    })
    return lags.sort((a, b) => a.ms - b.ms || a.bytes - b.bytes)[lags.length >> 1] ?? { ms: 0, bytes: 0 }
  }
}
