/**
 * Aggregates the samples of a query into rows, which are the same in both directions. With EMPTY, all buckets
 * of the range that lie between two samples of the series are reported. `twa` draws a line to the neighbours
 * of its samples, and `last` repeats the one before an empty bucket. What a filter removes is no neighbour.
 */
import { type Aggregate, Aggregator, bucketStart, interpolate } from './aggregator.ts'
import { Neighbours } from './neighbours.ts'
import type { Aggregation, Query } from './query.ts'
import { sampleBefore, sampleFrom } from './reader.ts'
import type { Rows } from './rows.ts'
import type { Sample, Samples } from './samples.ts'
import type { Series } from './series.ts'

const pool: Aggregator[] = []
/** The times around which an estimate looks: the edges of its bucket, and the outermost sample. */
const [LOW, HIGH, OUTERMOST] = [0, 1, 2]

/** An aggregator goes by the order in which it gets the samples. */
const REVERSED: Partial<Record<Aggregate, Aggregate>> = { first: 'last', last: 'first' }

export class Buckets {
  private readonly series: Series
  private readonly query: Query
  private readonly aggregation: Aggregation
  private readonly rows: Rows
  private readonly aggregators: readonly Aggregator[]
  private readonly hasTwa: boolean
  /** From one bucket to the next. */
  private readonly step: number
  /** Of the open bucket; NaN before the first. */
  private start = Number.NaN
  /** How many more rows are wanted. */
  private wanted: number
  private readonly neighbours: Neighbours[] = []

  constructor(series: Series, query: Query, aggregation: Aggregation, rows: Rows) {
    const { aggregates, duration } = aggregation
    this.series = series
    this.query = query
    this.aggregation = aggregation
    this.rows = rows
    this.aggregators = aggregates.map((aggregate, i) =>
      (pool[i] ??= new Aggregator()).reset((query.isReversed && REVERSED[aggregate]) || aggregate),
    )
    this.hasTwa = aggregates.includes('twa')
    this.step = query.isReversed ? -duration : duration
    this.wanted = query.count
  }

  /** Takes the next samples; false if no more are wanted. */
  add(samples: Samples): boolean {
    const { times, values, count } = samples
    const { aggregators } = this
    const { duration } = this.aggregation
    for (let from = 0; from < count && this.wanted > 0;) {
      const time = times[from]!
      if (!(time >= this.start && time < this.start + duration)) this.advance(time, values[from]!)
      const { start } = this
      const end = start + duration
      let to = from + 1
      while (to < count && times[to]! < end && times[to]! >= start) to++
      for (let i = 0; i < aggregators.length; i++) aggregators[i]!.add(samples, from, to)
      from = to
    }
    return this.wanted > 0
  }

  /** There are no more samples. */
  finish(): void {
    const { query, start } = this
    if (!Number.isNaN(start)) {
      const beyond = this.hasTwa ? this.neighbour(!query.isReversed) : null
      this.close(beyond?.time ?? 0, beyond?.value ?? Number.NaN)
    }
    if (!this.aggregation.hasEmpty) return
    for (const aggregator of this.aggregators) aggregator.restart(0, 0)
    const first = Number.isNaN(start)
      ? this.bucketOf(query.isReversed ? query.to : query.from)
      : start + this.step
    this.fill(first, this.bucketOf(query.isReversed ? query.from : query.to), true)
  }

  /** Opens the bucket of a sample. */
  private advance(time: number, value: number): void {
    const { query, step, start: previous } = this
    const next = previous + step
    const start = time >= next && time < next + this.aggregation.duration ? next : this.bucketOf(time)
    const isFirst = Number.isNaN(previous)
    if (!isFirst) this.close(time, value)
    this.start = start
    const low = this.lowEdge(start)
    const high = this.highEdge(start)
    for (const aggregator of this.aggregators) {
      if (query.isReversed) aggregator.restart(high, low)
      else aggregator.restart(low, high)
    }
    this.fill(isFirst ? this.bucketOf(query.isReversed ? query.to : query.from) : next, start - step, isFirst)
    if (isFirst && this.hasTwa) {
      const prior = this.neighbour(query.isReversed)
      if (prior !== null)
        for (const aggregator of this.aggregators) aggregator.precede(prior.time, prior.value)
    }
  }

  /** Reports the open bucket, which this sample follows. */
  private close(time: number, value: number): void {
    let hasSamples = false
    for (const aggregator of this.aggregators) {
      aggregator.follow(time, value)
      hasSamples ||= aggregator.hasSamples
    }
    if (hasSamples || this.aggregation.hasEmpty) this.report(this.start, null)
  }

  /** With EMPTY, reports the buckets from one start to another. No aggregator may hold samples. */
  private fill(first: number, last: number, isOuter: boolean): void {
    if (!this.aggregation.hasEmpty) return
    const count = Math.min(Math.round((last - first) / this.step) + 1, this.wanted)
    if (count <= 0) return
    const needsLine = isOuter || this.hasTwa
    const line = needsLine ? this.lineThrough(this.lowEdge(first), this.lowEdge(first)) : null
    if (needsLine && line === null) return
    this.rows.allowEmpty(count * (1 + this.aggregators.length))
    for (let n = 0; n < count; n++) this.report(first + n * this.step, line)
  }

  private report(start: number, line: Line | null): void {
    if (this.wanted <= 0) return
    const { aggregators, rows } = this
    let at = rows.extend(1 + aggregators.length)
    const { numbers } = rows
    numbers[at] = Math.max(start, 0) + this.aggregation.shift
    for (let i = 0; i < aggregators.length; i++)
      numbers[++at] = aggregators[i]!.hasSamples ? aggregators[i]!.result : this.ofEmpty(i, start, line)
    this.wanted--
  }

  /** What aggregate i gives for a bucket without samples. */
  private ofEmpty(i: number, start: number, line: Line | null): number {
    const aggregate = this.aggregation.aggregates[i]
    if (aggregate === 'twa') return this.estimate(start, line)
    if (aggregate === 'first') return Number.NaN
    const { result } = this.aggregators[i]!
    if (aggregate !== 'last' || !Number.isNaN(result)) return result
    return this.around(LOW, this.lowEdge(start)).before?.value ?? Number.NaN
  }

  /** The `twa` of a bucket without samples. Beyond the series, a sample lasts for half an interval. */
  private estimate(start: number, known: Line | null): number {
    const low = this.lowEdge(start)
    const high = this.highEdge(start)
    const line = known ?? this.lineThrough(low, high)
    if (line !== null) return (valueOn(line, low) + valueOn(line, high)) / 2
    const { before } = this.around(LOW, low)
    const nearest = before ?? this.around(HIGH, high).from
    if (nearest === null) return Number.NaN
    const second =
      before === null
        ? this.around(OUTERMOST, nearest.time + 1).from
        : this.around(OUTERMOST, nearest.time).before
    const lasts = second === null ? 0 : Math.floor(Math.abs(nearest.time - second.time) / 2)
    return (before === null ? nearest.time - high : low - nearest.time) < lasts ? nearest.value : Number.NaN
  }

  private lineThrough(low: number, high: number): Line | null {
    const { before } = this.around(LOW, low)
    const after = before === null ? null : this.around(HIGH, high).from
    return before === null || after === null ? null : { before, after }
  }

  private around(which: number, time: number): Neighbours {
    return (this.neighbours[which] ??= new Neighbours(this.series, this.query)).around(time)
  }

  /** The nearest sample of the series outside the part of the open bucket that is in the range. */
  private neighbour(isLater: boolean): Sample | null {
    if (!isLater) return sampleBefore(this.series, this.lowEdge(this.start), this.query)
    return sampleFrom(
      this.series,
      Math.min(this.start + this.aggregation.duration, this.query.to + 1),
      this.query,
    )
  }

  private bucketOf(time: number): number {
    return bucketStart(time, this.aggregation.duration, this.aggregation.alignment)
  }

  private lowEdge(start: number): number {
    return Math.max(start, this.query.from)
  }

  private highEdge(start: number): number {
    return Math.min(start + this.aggregation.duration, this.query.to)
  }
}

interface Line {
  readonly before: Sample
  readonly after: Sample
}

function valueOn({ before, after }: Line, time: number): number {
  return interpolate(time, before.time, before.value, after.time, after.value)
}
