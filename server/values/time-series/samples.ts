/** Samples outside the arena: what was read from one chunk. */

export interface Sample {
  readonly time: number
  readonly value: number
}

/** Room for more samples than this is given up when it is no longer needed. */
const KEPT_MAX = 32_768

export class Samples {
  count = 0
  times: Float64Array = new Float64Array(1)
  values: Float64Array = new Float64Array(1)
  /** The bits of `values`, the low half of each first. */
  halves: Int32Array = new Int32Array(this.values.buffer)

  /** Forgets the samples, and makes room for so many. */
  clear(room: number): void {
    const { length } = this.times
    this.count = 0
    if (room <= length && (length <= KEPT_MAX || room > KEPT_MAX)) return
    const capacity = room > KEPT_MAX ? room : Math.min(2 * room + 1, KEPT_MAX)
    this.times = new Float64Array(capacity)
    this.values = new Float64Array(capacity)
    this.halves = new Int32Array(this.values.buffer)
  }

  /** Replaces the samples by one. */
  only(time: number, value: number): this {
    this.count = 1
    this.times[0] = time
    this.values[0] = value
    return this
  }

  reverse(): void {
    const { times, values } = this
    for (let i = 0, k = this.count - 1; i < k; i++, k--) {
      const time = times[i]!
      const value = values[i]!
      times[i] = times[k]!
      values[i] = values[k]!
      times[k] = time
      values[k] = value
    }
  }
}
