/** A stable merge sort of 32-bit values by numeric keys, which calls no function to compare two. */

/** Runs of up to so many are sorted by insertion. */
const SHORT_RUN = 12
/** Lists of up to so many share one sorter: creating typed arrays takes longer than sorting a few. */
const SHARED_MAX = 1024

export class MergeSort {
  private static shared: MergeSort | undefined
  /** The caller fills both; no key may be NaN. */
  readonly keys: Float64Array
  readonly values: Int32Array
  /** After the list, both have room for the left half of a merge. */
  private readonly spare: number

  /** A sorter for `count` pairs, valid until the next call. */
  static of(count: number): MergeSort {
    return count > SHARED_MAX ? new MergeSort(count) : (MergeSort.shared ??= new MergeSort(SHARED_MAX))
  }

  private constructor(count: number) {
    this.keys = new Float64Array(count + (count >>> 1))
    this.values = new Int32Array(this.keys.length)
    this.spare = count
  }

  /** Puts the pairs `[from, to)` in ascending order of keys. */
  sort(from: number, to: number): void {
    if (to - from <= SHORT_RUN) return this.sortShort(from, to)
    const middle = (from + to) >>> 1
    this.sort(from, middle)
    this.sort(middle, to)
    if (this.keys[middle - 1]! > this.keys[middle]!) this.merge(from, middle, to)
  }

  private sortShort(from: number, to: number): void {
    const { keys, values } = this
    for (let i = from + 1; i < to; i++) {
      const key = keys[i]!
      const value = values[i]!
      let at = i
      for (; at > from && keys[at - 1]! > key; at--) {
        keys[at] = keys[at - 1]!
        values[at] = values[at - 1]!
      }
      keys[at] = key
      values[at] = value
    }
  }

  private merge(from: number, middle: number, to: number): void {
    const { keys, values, spare } = this
    let end = spare
    for (let i = from; i < middle; i++, end++) {
      keys[end] = keys[i]!
      values[end] = values[i]!
    }
    for (let at = from, left = spare, right = middle; left < end; at++) {
      const next = right < to && keys[right]! < keys[left]! ? right++ : left++
      keys[at] = keys[next]!
      values[at] = values[next]!
    }
  }
}
