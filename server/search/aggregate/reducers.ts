/**
 * The reducers of GROUPBY. Each can also give its state as a value and merge such a state, so that the shards
 * of a cluster reduce their own rows and send only groups.
 */
import { upperCase } from '../../../shared/bytes/ascii.ts'
import type { Random } from '../../../shared/ports/random.ts'
import { notBuilt, quoted, SearchError } from '../error.ts'
import type { Budget } from './budget.ts'
import { bytesOf, identity, isList, type Row, sortOrder, toNumber, type Value } from './value.ts'

/** One reducer's work on one group. */
export interface Accumulator {
  add(row: Row): void
  state(): Value
  merge(state: Value): void
  result(): Value
}

export interface Means {
  readonly budget: Budget
  readonly random: Random
}

export type Reducer = (means: Means) => Accumulator

const SAMPLE_MAX = 1000

class Count implements Accumulator {
  private count = 0

  add(): void {
    this.count++
  }

  state(): Value {
    return this.count
  }

  merge(state: Value): void {
    this.count += state as number
  }

  result(): Value {
    return this.count
  }
}

/** Takes each element of an array by itself, and passes over what is missing. */
abstract class OfValues {
  private readonly column: number

  constructor(column: number) {
    this.column = column
  }

  add(row: Row): void {
    const value = row[this.column] ?? null
    if (isList(value)) for (const element of value) this.take(element)
    else if (value !== null) this.take(value)
  }

  protected abstract take(value: Value): void
}

type Statistic = 'SUM' | 'MIN' | 'MAX' | 'AVG' | 'STDDEV'

/** The variance is Welford's, merged by the formula of Chan, Golub and LeVeque. */
class Moments extends OfValues implements Accumulator {
  private readonly statistic: Statistic
  private count = 0
  private sum = 0
  private min = Infinity
  private max = -Infinity
  /** The sum of the squared distances from the mean. */
  private squares = 0

  constructor(column: number, statistic: Statistic) {
    super(column)
    this.statistic = statistic
  }

  protected take(value: Value): void {
    const x = toNumber(value)
    if (x !== undefined) this.join(1, x, x, x, 0)
  }

  private join(count: number, sum: number, min: number, max: number, squares: number): void {
    const gap = this.count === 0 || count === 0 ? 0 : sum / count - this.sum / this.count
    this.squares += squares + (gap * gap * count * this.count) / (count + this.count || 1)
    this.count += count
    this.sum += sum
    if (min < this.min) this.min = min
    if (max > this.max) this.max = max
  }

  state(): Value {
    return [this.count, this.sum, this.min, this.max, this.squares]
  }

  merge(state: Value): void {
    this.join(...(state as [number, number, number, number, number]))
  }

  result(): Value {
    const { statistic, count, sum } = this
    if (statistic === 'STDDEV') return count > 1 ? Math.sqrt(this.squares / (count - 1)) : 0
    return { SUM: count === 0 ? Number.NaN : sum, MIN: this.min, MAX: this.max, AVG: sum / count }[statistic]
  }
}

class Distinct extends OfValues implements Accumulator {
  private readonly budget: Budget
  private readonly isListed: boolean
  private readonly values = new Map<string, Value>()

  constructor(column: number, isListed: boolean, { budget }: Means) {
    super(column)
    this.isListed = isListed
    this.budget = budget
  }

  protected take(value: Value): void {
    const { size } = this.values
    if (this.values.set(identity(value), value).size > size) this.budget.take(2 * bytesOf(value))
  }

  state(): Value {
    return [...this.values.values()]
  }

  merge(state: Value): void {
    for (const value of state as Value[]) this.take(value)
  }

  result(): Value {
    return this.isListed ? this.state() : this.values.size
  }
}

/** Exact, by the nearest rank. */
class Quantile extends OfValues implements Accumulator {
  private readonly means: Means
  private readonly share: number
  private readonly numbers: number[] = []

  constructor(column: number, share: number, means: Means) {
    super(column)
    this.share = share
    this.means = means
  }

  protected take(value: Value): void {
    const x = toNumber(value) ?? Number.NaN
    if (Number.isNaN(x)) return
    this.means.budget.take(bytesOf(x))
    this.numbers.push(x)
  }

  state(): Value {
    return this.numbers
  }

  merge(state: Value): void {
    for (const value of state as Value[]) this.take(value)
  }

  /** Hoare's selection, which takes a tenth of the time of a sort. */
  result(): Value {
    const { numbers } = this
    const rank = Math.max(0, Math.ceil(this.share * numbers.length) - 1)
    for (let low = 0, high = numbers.length - 1; low < high;) {
      const pivot = numbers[low + this.means.random.below(high - low + 1)]!
      let [i, k] = [low, high]
      while (i <= k) {
        while (numbers[i]! < pivot) i++
        while (numbers[k]! > pivot) k--
        if (i > k) break
        const swapped = numbers[i]!
        numbers[i++] = numbers[k]!
        numbers[k--] = swapped
      }
      if (k < rank) low = i
      if (rank < i) high = k
    }
    return numbers[rank] ?? Number.NaN
  }
}

/** Keeps the values with the lowest of random lots, which stays uniform when samples are merged. */
class Sample extends OfValues implements Accumulator {
  private readonly means: Means
  private readonly size: number
  /** By ascending lot. */
  private readonly drawn: [lot: number, value: Value][] = []

  constructor(column: number, size: number, means: Means) {
    super(column)
    this.size = size
    this.means = means
  }

  protected take(value: Value, lot = this.means.random.below(2 ** 32)): void {
    const { drawn, size } = this
    const at = drawn.findLastIndex(each => each[0] <= lot) + 1
    if (at >= size) return
    drawn.splice(at, 0, [lot, value])
    this.means.budget.take(bytesOf(drawn[at]) - (drawn.length > size ? bytesOf(drawn.pop()) : 0))
  }

  state(): Value {
    return this.drawn
  }

  merge(state: Value): void {
    for (const [lot, value] of state as [number, Value][]) this.take(value, lot)
  }

  result(): Value {
    return this.drawn.map(([, value]) => value)
  }
}

interface Choice {
  readonly column: number
  /** The column that decides, or -1 for the first row. */
  readonly by: number
  readonly sign: number
}

class First implements Accumulator {
  private readonly choice: Choice
  private readonly budget: Budget
  private best: [value: Value, by: Value] | null = null

  constructor(choice: Choice, { budget }: Means) {
    this.choice = choice
    this.budget = budget
  }

  add(row: Row): void {
    const { column, by } = this.choice
    this.offer(row[column] ?? null, by < 0 ? null : (row[by] ?? null))
  }

  private offer(value: Value, by: Value): void {
    const { best } = this
    if (best !== null && sortOrder(by, best[1], this.choice.sign) >= 0) return
    this.best = [value, by]
    this.budget.take(bytesOf(this.best) - bytesOf(best))
  }

  state(): Value {
    return this.best
  }

  merge(state: Value): void {
    this.offer(...(state as [Value, Value]))
  }

  result(): Value {
    return this.best?.[0] ?? null
  }
}

/**
 * @param column finds a property, named with or without `@`
 * @throws SearchError
 */
export function reducerOf(given: string, args: readonly string[], column: (name: string) => number): Reducer {
  const name = upperCase(given)
  const bad = (needs: string): never => {
    throw new SearchError(`Bad arguments for ${name}: it takes ${needs}`)
  }
  const only = (): number => (args.length === 1 ? column(args[0]!) : bad('one property'))
  const second = args[1] === '' ? Number.NaN : (toNumber(args[1]) ?? Number.NaN)
  switch (name) {
    case 'COUNT':
      if (args.length > 0) throw new SearchError('Count accepts 0 values only')
      return () => new Count()
    case 'SUM':
    case 'MIN':
    case 'MAX':
    case 'AVG':
    case 'STDDEV': {
      const of = only()
      return () => new Moments(of, name)
    }
    case 'COUNT_DISTINCT':
    case 'COUNT_DISTINCTISH':
    case 'TOLIST': {
      const of = only()
      return means => new Distinct(of, name === 'TOLIST', means)
    }
    case 'QUANTILE': {
      // A third argument is the resolution of Redis's estimate.
      if (args.length > 3 || !(second >= 0 && second <= 1)) bad('a property and a number from 0 to 1')
      const of = column(args[0]!)
      return means => new Quantile(of, second, means)
    }
    case 'RANDOM_SAMPLE': {
      if (args.length !== 2 || !Number.isInteger(second) || second < 0 || second > SAMPLE_MAX)
        bad(`a property and a size up to ${SAMPLE_MAX}`)
      const of = column(args[0]!)
      return means => new Sample(of, second, means)
    }
    case 'FIRST_VALUE': {
      const [of, word = 'BY', by, direction = 'ASC'] = args
      const isWhole = [1, 3, 4].includes(args.length) && upperCase(word) === 'BY'
      if (!isWhole || !/^(ASC|DESC)$/i.test(direction)) bad('property [BY property [ASC|DESC]]')
      const sign = upperCase(direction) === 'DESC' ? -1 : 1
      const choice = { column: column(of!), by: by === undefined ? -1 : column(by), sign }
      return means => new First(choice, means)
    }
    default:
      throw notBuilt(`The reducer ${quoted(name)}`)
  }
}
