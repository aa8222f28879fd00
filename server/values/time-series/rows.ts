/** The result of a query, as one array of numbers: for each row a time, and then its values. */
import { EMPTY_NUMBERS_MAX, RESULT_NUMBERS_MAX, refusal } from './limits.ts'

/** An array of up to this length is used again for the next query. */
const KEPT_MAX = 65_536
const NONE = new Float64Array(0)

export class Rows {
  numbers: Float64Array = NONE
  length = 0
  private emptyNumbers = 0

  clear(): this {
    if (this.numbers.length > KEPT_MAX) this.numbers = NONE
    this.length = this.emptyNumbers = 0
    return this
  }

  /** Adds `count` undefined numbers, and returns the index of the first. `numbers` may be a new array. */
  extend(count: number): number {
    const at = this.length
    if (at + count > this.numbers.length) this.grow(at + count)
    this.length += count
    return at
  }

  /** To be called before so many numbers are added for buckets without samples. */
  allowEmpty(count: number): void {
    if ((this.emptyNumbers += count) <= EMPTY_NUMBERS_MAX) return
    throw refusal(`EMPTY may add at most ${EMPTY_NUMBERS_MAX} timestamps and values to a reply`)
  }

  /** The numbers, for a reader that outlives the command. */
  take(): Float64Array {
    const { numbers } = this
    this.numbers = NONE
    return numbers
  }

  private grow(needed: number): void {
    if (needed > RESULT_NUMBERS_MAX)
      throw refusal(`a reply may have at most ${RESULT_NUMBERS_MAX} timestamps and values`)
    const old = this.numbers
    this.numbers = new Float64Array(Math.min(2 * needed, RESULT_NUMBERS_MAX))
    this.numbers.set(old.subarray(0, this.length))
  }
}
