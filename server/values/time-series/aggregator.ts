/**
 * Makes one value of the samples in a bucket. The state is a few doubles, so that a rule can keep it in a
 * block. After the first they are the items of an open bucket in RDB (`STORED`), and the arithmetic is done
 * in Redis's order, so that results agree to the last digit.
 *
 * Only `countnan` and `countall` take samples that are NaN.
 */
import type { Samples } from './samples.ts'

/** The number in RDB is the index plus one. */
export const AGGREGATES = [
  'min',
  'max',
  'sum',
  'avg',
  'count',
  'first',
  'last',
  'range',
  'std.p',
  'std.s',
  'var.p',
  'var.s',
  'twa',
  'countnan',
  'countall',
] as const

export type Aggregate = (typeof AGGREGATES)[number]

/** The items of each state in RDB: `d` is a double, `i` an integer. */
export const STORED: Readonly<Record<Aggregate, string>> = {
  min: 'dd',
  max: 'dd',
  range: 'dd',
  sum: 'd',
  count: 'd',
  countnan: 'd',
  countall: 'd',
  last: 'd',
  first: 'di',
  avg: 'ddi',
  'std.p': 'ddi',
  'std.s': 'ddi',
  'var.p': 'ddi',
  'var.s': 'ddi',
  twa: 'didiiiiiii',
}

export const STATE_DOUBLES = 11

/** 1 once a sample was taken. */
const HAS_SAMPLES = 0
/** A sum, a count, or the first or last value. */
const VALUE = 1
const GREATEST = 1
const LEAST = 2
const AWAITS_FIRST = 2
/** For `avg`. Once the sum would overflow, VALUE is the mean. */
const MEAN_COUNT = 2
const IS_MEAN = 3
const SQUARES = 2
const SPREAD_COUNT = 3
/** For `twa`: VALUE is the area under the line through the samples, from COVERED_FROM to COVERED_TO. */
const PRIOR_TIME = 2
const PRIOR_VALUE = 3
const ENTRY = 4
const EXIT = 5
const COVERED_FROM = 6
const COVERED_TO = 7
const LACKS_PRIOR = 8
const TWA_COUNT = 9

export function isCount(aggregate: Aggregate): boolean {
  return aggregate === 'count' || aggregate === 'countnan' || aggregate === 'countall'
}

/** The start of the bucket that holds a time. The first bucket may start before 0. */
export function bucketStart(time: number, duration: number, alignment: number): number {
  const offset = (time - alignment) % duration
  return time - (offset < 0 ? offset + duration : offset)
}

/** The value at `time` on the line through two samples. */
export function interpolate(time: number, t1: number, v1: number, t2: number, v2: number): number {
  return t1 <= t2 ? v1 + ((time - t1) * (v2 - v1)) / (t2 - t1) : interpolate(time, t2, v2, t1, v1)
}

/** Takes samples in either order of time. A bucket's *entry* is the edge at which they begin. */
export class Aggregator {
  aggregate: Aggregate = 'sum'
  readonly state: Float64Array = new Float64Array(STATE_DOUBLES)

  get hasSamples(): boolean {
    return this.state[HAS_SAMPLES] !== 0
  }

  /** Forgets all samples. */
  reset(aggregate: Aggregate = this.aggregate): this {
    const { state } = this
    this.aggregate = aggregate
    for (let i = 0; i < STATE_DOUBLES; i++) state[i] = 0
    if (aggregate === 'min' || aggregate === 'max' || aggregate === 'range') {
      state[GREATEST] = -Number.MAX_VALUE
      state[LEAST] = Number.MAX_VALUE
    } else if (aggregate === 'first') state[AWAITS_FIRST] = 1
    else if (aggregate === 'last') state[VALUE] = Number.NaN
    else if (aggregate === 'twa') state[LACKS_PRIOR] = 1
    return this
  }

  /** Begins the next bucket. `last` and `twa` remember the last sample. */
  restart(entry: number, exit: number): void {
    const { state, aggregate, hasSamples } = this
    if (aggregate === 'last') state[HAS_SAMPLES] = 0
    else if (aggregate !== 'twa') this.reset()
    else {
      const time = state[PRIOR_TIME]!
      const value = state[PRIOR_VALUE]!
      this.reset()
      state[ENTRY] = entry
      state[EXIT] = exit
      if (hasSamples) this.precede(time, value)
    }
  }

  /** Tells `twa` of the nearest sample before the bucket's entry. */
  precede(time: number, value: number): void {
    const { state } = this
    if (this.aggregate !== 'twa') return
    state[PRIOR_TIME] = time
    state[PRIOR_VALUE] = value
    state[LACKS_PRIOR] = 0
  }

  /** Tells `twa` of the nearest sample beyond the bucket's exit. */
  follow(time: number, value: number): void {
    const { state } = this
    if (this.aggregate !== 'twa' || Number.isNaN(value)) return
    const exit = state[EXIT]!
    const priorTime = state[PRIOR_TIME]!
    const prior = state[PRIOR_VALUE]!
    const atExit = interpolate(exit, priorTime, prior, time, value)
    state[VALUE]! += ((atExit + prior) * Math.abs(exit - priorTime)) / 2
    state[COVERED_TO] = exit
  }

  /** Takes the samples from index `from` to before `to`. */
  add(samples: Samples, from: number, to: number): void {
    const { values } = samples
    let taken: number
    switch (this.aggregate) {
      case 'min':
      case 'max':
      case 'range':
        taken = this.addExtremes(values, from, to)
        break
      case 'sum':
        taken = this.addSum(values, from, to)
        break
      case 'avg':
        taken = this.addMean(values, from, to)
        break
      case 'count':
      case 'countnan':
      case 'countall':
        taken = this.addCount(values, from, to)
        break
      case 'first':
      case 'last':
        taken = this.addEnd(values, from, to)
        break
      case 'std.p':
      case 'std.s':
      case 'var.p':
      case 'var.s':
        taken = this.addSpread(values, from, to)
        break
      case 'twa':
        taken = this.addArea(samples, from, to)
    }
    if (taken > 0) this.state[HAS_SAMPLES] = 1
  }

  /** Without samples: 0 for sums and counts, the value before for `last`, and else NaN. */
  get result(): number {
    const { state, aggregate } = this
    const value = state[VALUE]!
    if (aggregate === 'sum' || aggregate === 'last' || isCount(aggregate)) return value
    if (!this.hasSamples) return Number.NaN
    switch (aggregate) {
      case 'min':
        return state[LEAST]!
      case 'range':
        return state[GREATEST]! - state[LEAST]!
      case 'avg':
        return state[IS_MEAN] === 0 ? value / state[MEAN_COUNT]! : value
      case 'var.p':
      case 'var.s':
        return this.variance(aggregate === 'var.s')
      case 'std.p':
      case 'std.s':
        return Math.sqrt(this.variance(aggregate === 'std.s'))
      case 'twa': {
        const covered = Math.abs(state[COVERED_TO]! - state[COVERED_FROM]!)
        return covered === 0 ? state[PRIOR_VALUE]! : value / covered
      }
      default:
        return value
    }
  }

  private variance(isOfSample: boolean): number {
    const { state } = this
    const sum = state[VALUE]!
    const count = state[SPREAD_COUNT]!
    const mean = sum / count
    const variance = (state[SQUARES]! - (2 * sum * sum) / count + mean * mean * count) / count
    if (!isOfSample) return variance
    return count === 1 ? 0 : (variance * count) / (count - 1)
  }

  // Each of these returns a number above 0 if it has taken a sample.

  private addExtremes(values: Float64Array, from: number, to: number): number {
    const { state } = this
    let greatest = state[GREATEST]!
    let least = state[LEAST]!
    let taken = 0
    for (let i = from; i < to; i++) {
      const value = values[i]!
      if (value > greatest) greatest = value
      if (value < least) least = value
      if (!Number.isNaN(value)) taken++
    }
    state[GREATEST] = greatest
    state[LEAST] = least
    return taken
  }

  private addSum(values: Float64Array, from: number, to: number): number {
    let sum = this.state[VALUE]!
    let taken = 0
    for (let i = from; i < to; i++) {
      if (Number.isNaN(values[i])) continue
      sum += values[i]!
      taken++
    }
    this.state[VALUE] = sum
    return taken
  }

  private addMean(values: Float64Array, from: number, to: number): number {
    const { state } = this
    let total = state[VALUE]!
    let count = state[MEAN_COUNT]!
    let isMean = state[IS_MEAN] !== 0
    for (let i = from; i < to; i++) {
      const value = values[i]!
      if (Number.isNaN(value)) continue
      count++
      if (!isMean && Math.abs(total + value) <= Number.MAX_VALUE) total += value
      else {
        total = (isMean ? total * ((count - 1) / count) : total / count) + value / count
        isMean = true
      }
    }
    state[VALUE] = total
    state[MEAN_COUNT] = count
    state[IS_MEAN] = isMean ? 1 : 0
    return count
  }

  private addCount(values: Float64Array, from: number, to: number): number {
    const { aggregate } = this
    let nans = 0
    for (let i = from; i < to; i++) if (Number.isNaN(values[i])) nans++
    const taken = aggregate === 'countnan' ? nans : to - from - (aggregate === 'count' ? nans : 0)
    this.state[VALUE]! += taken
    return taken
  }

  private addEnd(values: Float64Array, from: number, to: number): number {
    const { state } = this
    const isFirst = this.aggregate === 'first'
    if (isFirst && state[AWAITS_FIRST] === 0) return 1
    for (let n = 0; n < to - from; n++) {
      const value = values[isFirst ? from + n : to - 1 - n]!
      if (Number.isNaN(value)) continue
      state[VALUE] = value
      state[AWAITS_FIRST] = 0
      return 1
    }
    return 0
  }

  private addSpread(values: Float64Array, from: number, to: number): number {
    const { state } = this
    let squares = state[SQUARES]!
    for (let i = from; i < to; i++) if (!Number.isNaN(values[i])) squares += values[i]! * values[i]!
    state[SQUARES] = squares
    return (state[SPREAD_COUNT]! += this.addSum(values, from, to))
  }

  private addArea({ times, values }: Samples, from: number, to: number): number {
    const { state } = this
    for (let i = from; i < to; i++) {
      const time = times[i]!
      const value = values[i]!
      if (Number.isNaN(value)) continue
      const priorTime = state[PRIOR_TIME]!
      const prior = state[PRIOR_VALUE]!
      if (state[TWA_COUNT]!++ > 0) state[VALUE]! += ((prior + value) * Math.abs(time - priorTime)) / 2
      else if (state[LACKS_PRIOR] !== 0) state[COVERED_FROM] = time
      else {
        const entry = (state[COVERED_FROM] = state[ENTRY]!)
        const atEntry = interpolate(entry, priorTime, prior, time, value)
        state[VALUE]! += ((atEntry + value) * Math.abs(time - entry)) / 2
      }
      state[PRIOR_TIME] = state[COVERED_TO] = time
      state[PRIOR_VALUE] = value
    }
    return state[TWA_COUNT]!
  }
}
