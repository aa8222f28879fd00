/**
 * A list of centroids in the order of their means: mean and weight in turn, from `at` on in `doubles`. A
 * centroid stands for `weight` observations near its mean (Dunning and Ertl, "Computing Extremely Accurate
 * Quantiles Using t-Digests").
 */

/** A copy has room for so many more, since the next one may be a little longer. */
const SPARE = 32

export class Centroids {
  doubles: Float64Array
  at = 0
  count = 0
  /** The sum of the weights. */
  total = 0
  /** Of the observations. */
  min: number = Number.MAX_VALUE
  max: number = -Number.MAX_VALUE

  /** With memory of its own for so many. */
  constructor(room: number) {
    this.doubles = new Float64Array(2 * room)
  }

  mean(i: number): number {
    return this.doubles[this.at + 2 * i]!
  }

  weight(i: number): number {
    return this.doubles[this.at + 2 * i + 1]!
  }

  set(i: number, mean: number, weight: number): void {
    this.doubles[this.at + 2 * i] = mean
    this.doubles[this.at + 2 * i + 1] = weight
  }

  contents(): Float64Array {
    return this.doubles.subarray(this.at, this.at + 2 * this.count)
  }

  /** Adds an observation at the end, where it may be out of order. There is room. */
  append(value: number): void {
    this.set(this.count++, value, 1)
    this.total++
    this.min = Math.min(this.min, value)
    this.max = Math.max(this.max, value)
  }

  /** Becomes equal to another list, in memory of its own. */
  copy(other: Centroids): void {
    if (this.doubles.length < 2 * other.count) this.doubles = new Float64Array(2 * (other.count + SPARE))
    this.doubles.set(other.contents())
    this.count = other.count
    this.total = other.total
    this.min = other.min
    this.max = other.max
  }

  /** Adds the centroids `[from, to)` of another list, each after those with the same mean. There is room. */
  insert(other: Centroids, from: number, to: number): void {
    const { doubles, at } = this
    let end = this.count
    for (let i = to - 1; i >= from; i--) {
      const mean = other.mean(i)
      let place = 0
      for (let above = end; place < above;) {
        const middle = (place + above) >> 1
        if (this.mean(middle) <= mean) place = middle + 1
        else above = middle
      }
      if (place < end) doubles.copyWithin(at + 2 * (place + i - from + 1), at + 2 * place, at + 2 * end)
      this.set(place + i - from, mean, other.weight(i))
      this.total += other.weight(i)
      end = place
    }
    this.count += to - from
    this.min = Math.min(this.min, other.mean(from))
    this.max = Math.max(this.max, other.mean(to - 1))
  }

  /**
   * Joins neighbours while their weight is small for their place: the limit is greatest at the median, and
   * the outermost stay single.
   */
  compress(compression: number): void {
    const { count, total } = this
    this.count = 0
    if (count === 0) return
    const scale = compression / (2 * Math.PI * total * Math.log(total))
    let mean = this.mean(0)
    let weight = this.weight(0)
    let before = 0
    let limit = 0
    for (let i = 1; i < count; i++) {
      const nextMean = this.mean(i)
      const nextWeight = this.weight(i)
      const joined = weight + nextWeight
      if (joined * scale <= limit && joined * scale <= limitAt((before + joined) / total)) {
        // The difference of means can overflow, and the list must stay in order.
        const moved = mean + ((nextMean - mean) * nextWeight) / joined
        mean = moved <= nextMean ? moved : between(mean, weight / joined, nextMean, nextWeight / joined)
        weight = joined
      } else {
        this.set(this.count++, mean, weight)
        before += weight
        limit = limitAt(before / total)
        mean = nextMean
        weight = nextWeight
      }
    }
    this.set(this.count++, mean, weight)
  }
}

/** How heavy a centroid may be, in proportion, if one of its ends has this share of the weight below it. */
function limitAt(share: number): number {
  return share * (1 - share)
}

/** The weighted average of `low` <= `high`; rounding never takes it outside them. */
export function between(low: number, lowWeight: number, high: number, highWeight: number): number {
  return Math.max(low, Math.min((low * lowWeight + high * highWeight) / (lowWeight + highWeight), high))
}
