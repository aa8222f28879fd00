/**
 * Finds the samples on both sides of a time that are not NaN, for many times in a row. It keeps the last
 * answer and the last chunk, so a query decodes a chunk once and not for each bucket.
 */

import { TIME_MAX } from './limits.ts'
import { type Filter, passes } from './query.ts'
import { sampleBefore, sampleFrom } from './reader.ts'
import { type Sample, Samples } from './samples.ts'
import type { Series } from './series.ts'

/** Valid while the series stays open and unchanged. */
export class Neighbours {
  /** What `sampleBefore` and `sampleFrom` give for the time of the last `around`. */
  before: Sample | null = null
  from: Sample | null = null
  private readonly series: Series
  private readonly filter: Filter
  /** Those of the chunk with this index. */
  private readonly numbers = new Samples()
  private index = -1

  constructor(series: Series, filter: Filter) {
    this.filter = filter
    this.series = series
  }

  around(time: number): this {
    const { series, numbers } = this
    const isKnown = time > (this.before?.time ?? -Infinity) && time <= (this.from?.time ?? Infinity)
    if (isKnown && this.index >= 0) return this
    this.decode(series.chunks.find(time))
    let place = 0
    for (let end = numbers.count; place < end;) {
      const middle = (place + end) >> 1
      if (numbers.times[middle]! < time) place = middle + 1
      else end = middle
    }
    this.before = place > 0 ? this.sample(place - 1) : sampleBefore(series, time, this.filter)
    this.from = place < numbers.count ? this.sample(place) : sampleFrom(series, time, this.filter)
    return this
  }

  private sample(place: number): Sample {
    return { time: this.numbers.times[place]!, value: this.numbers.values[place]! }
  }

  private decode(index: number): void {
    if (index === this.index) return
    this.index = index
    const { series, numbers } = this
    const { horizon } = series
    series.chunks.at(index).read(horizon, TIME_MAX, numbers)
    const { times, values, count } = numbers
    numbers.count = 0
    for (let i = 0; i < count; i++) {
      if (Number.isNaN(values[i]) || !passes(this.filter, times[i]!, values[i]!)) continue
      times[numbers.count] = times[i]!
      values[numbers.count++] = values[i]!
    }
  }
}
