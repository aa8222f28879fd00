/*
 * Whether a series of samples is flat. Its first quarter is the warm-up. Each other quarter has a floor: the
 * value that a tenth of its samples lie below. Garbage, a file that waits for its rewrite and a busy machine
 * only add to a sample, so they leave the floor alone, while a leak lifts it from quarter to quarter.
 */

/** By how much the floor may rise from the second quarter to the last: the sum of both. */
export interface Tolerance {
  amount: number
  /** Of the second quarter's floor. */
  share: number
}

/** One step may be so many times larger: a heap grows, or a thread starts when it is first needed. */
const stepFactor = 4

export function floorsOf(samples: readonly number[]): number[] {
  const quarter = samples.length / 4
  return [1, 2, 3].map(at => quantile(samples.slice(at * quarter, (at + 1) * quarter), 0.1))
}

/** NaN without values. */
export function quantile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.floor(share * values.length)] ?? Number.NaN
}

/** What was not measured is not flat. */
export function isFlat(samples: readonly number[], { amount, share }: Tolerance): boolean {
  if (samples.length < 4 || !samples.every(Number.isFinite)) return false
  const [second, third, last] = floorsOf(samples)
  const allowed = amount + share * second
  const isSteady = Math.min(third - second, last - third) > allowed / 2
  return !isSteady && last - second <= stepFactor * allowed
}
