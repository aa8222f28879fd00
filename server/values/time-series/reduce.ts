/** Merges the rows of several series into one: values with the same time are aggregated. */
import { type Aggregate, Aggregator, isCount } from './aggregator.ts'
import type { Query } from './query.ts'
import type { Rows } from './rows.ts'
import { Samples } from './samples.ts'

const aggregator = new Aggregator()
const column = new Samples()

/**
 * The rows of series i are `numbers[bounds[i], bounds[i + 1])`, with one value each and the earliest first.
 * Only the query's direction and count are used.
 */
export function reduce(
  numbers: Float64Array,
  bounds: readonly number[],
  reducer: Aggregate,
  { isReversed, count }: Query,
  out: Rows,
): void {
  const heads = new Heads(numbers, bounds, isReversed)
  column.clear(bounds.length)
  const { values } = column
  for (let made = 0; made < count && heads.size > 0; made++) {
    const { time } = heads
    let n = 0
    while (heads.size > 0 && heads.time === time) values[n++] = heads.take()
    aggregator.reset(reducer).add(column, 0, n)
    const at = out.extend(2)
    out.numbers[at] = time
    out.numbers[at + 1] = aggregator.hasSamples || isCount(reducer) ? aggregator.result : Number.NaN
  }
}

/**
 * A heap of the next row of each series. Of rows with the same time, that of the first series comes first.
 */
class Heads {
  size = 0
  private readonly numbers: Float64Array
  /** From a row to the next: 2 or -2. */
  private readonly step: number
  /** The index of each row, and the one after the last of its series. */
  private readonly rows: Int32Array
  private readonly ends: Int32Array

  constructor(numbers: Float64Array, bounds: readonly number[], isReversed: boolean) {
    this.numbers = numbers
    this.step = isReversed ? -2 : 2
    this.rows = new Int32Array(bounds.length)
    this.ends = new Int32Array(bounds.length)
    for (let i = 1; i < bounds.length; i++) {
      if (bounds[i] === bounds[i - 1]) continue
      this.rows[this.size] = isReversed ? bounds[i]! - 2 : bounds[i - 1]!
      this.ends[this.size++] = isReversed ? bounds[i - 1]! - 2 : bounds[i]!
    }
    for (let place = (this.size >> 1) - 1; place >= 0; place--)
      this.sink(place, this.rows[place]!, this.ends[place]!)
  }

  get time(): number {
    return this.numbers[this.rows[0]!]!
  }

  /** Removes the first row, and returns its value. */
  take(): number {
    const { rows, ends } = this
    const row = rows[0]!
    if (row + this.step !== ends[0]) this.sink(0, row + this.step, ends[0]!)
    else if (--this.size > 0) this.sink(0, rows[this.size]!, ends[this.size]!)
    return this.numbers[row + 1]!
  }

  private sink(from: number, row: number, end: number): void {
    const { rows, ends, size } = this
    let place = from
    for (let child = 2 * place + 1; child < size; child = 2 * place + 1) {
      if (child + 1 < size && this.precedes(rows[child + 1]!, rows[child]!)) child++
      if (!this.precedes(rows[child]!, row)) break
      rows[place] = rows[child]!
      ends[place] = ends[child]!
      place = child
    }
    rows[place] = row
    ends[place] = end
  }

  private precedes(a: number, b: number): boolean {
    const later = (this.numbers[b]! - this.numbers[a]!) * this.step
    return later > 0 || (later === 0 && a < b)
  }
}
