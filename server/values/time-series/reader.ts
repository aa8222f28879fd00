/** Reads the samples of a series between two times, a chunk at a time. It skips what retention hides. */

import { TIME_MAX } from './limits.ts'
import { type Filter, passes } from './query.ts'
import { type Sample, Samples } from './samples.ts'
import type { Series } from './series.ts'

export class Reader {
  /** What `next` has read, in the direction of reading. */
  readonly samples: Samples = new Samples()
  private series: Series | null = null
  private from = 0
  private to = 0
  private isReversed = false
  /** Of the next chunk. */
  private index = 0

  open(series: Series, from: number, to: number, isReversed: boolean): this {
    this.series = series
    this.from = Math.max(from, series.horizon)
    this.to = to
    this.isReversed = isReversed
    this.index = series.chunks.find(isReversed ? to : this.from)
    return this
  }

  /** Reads at least one sample; false at the end. */
  next(): boolean {
    const { samples, from, to, isReversed } = this
    const { chunks } = this.series!
    while (this.index >= 0 && this.index < chunks.length) {
      const chunk = chunks.at(this.index)
      const isBefore = chunk.end.time < from
      const isAfter = chunk.firstTime > to
      if (isReversed ? isBefore : isAfter) break
      this.index += isReversed ? -1 : 1
      if (isBefore || isAfter) continue
      chunk.read(from, to, samples)
      if (isReversed) samples.reverse()
      if (samples.count > 0) return true
    }
    return false
  }
}

const around = new Reader()
const ANY: Filter = { times: null, values: null }

/** The nearest sample before a time that is not NaN and passes the filter. */
export function sampleBefore(series: Series, time: number, filter: Filter = ANY): Sample | null {
  return firstNumber(around.open(series, 0, time - 1, true), filter)
}

/** The nearest sample at or after a time that is not NaN and passes the filter. */
export function sampleFrom(series: Series, time: number, filter: Filter = ANY): Sample | null {
  return firstNumber(around.open(series, time, TIME_MAX, false), filter)
}

function firstNumber(reader: Reader, filter: Filter): Sample | null {
  while (reader.next()) {
    const { times, values, count } = reader.samples
    for (let i = 0; i < count; i++)
      if (!Number.isNaN(values[i]) && passes(filter, times[i]!, values[i]!))
        return { time: times[i]!, value: values[i]! }
  }
  return null
}
