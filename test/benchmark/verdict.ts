/*
 * From the figures of interleaved rounds to a verdict. Only figures of the same round are divided, because
 * the speed of a machine changes from second to second.
 */
import { median } from './table.ts'

/** A limit for the ratio of our figure to the peer's. */
export type Bar = { atMost: number } | { atLeast: number }

export const verdicts = [
  'met',
  'missed',
  'within the control',
  'within the spread',
  'too few rounds',
] as const
export type Verdict = (typeof verdicts)[number]

export interface Spread {
  median: number
  low: number
  high: number
}

const confidence = 0.9
/** With fewer, not even the whole range has that confidence. */
const leastRounds = 5

/**
 * The median, and the narrowest pair of the k-th smallest and k-th largest value that encloses the true
 * median with 90 % confidence, whatever the distribution (the interval of the sign test).
 */
export function spreadOf(values: readonly number[]): Spread {
  const sorted = values.toSorted((a, b) => a - b)
  const count = sorted.length
  let dropped = 0
  // The chances that exactly, and that at most, k values lie below the true median.
  let exactly = 0.5 ** count
  let atMost = exactly
  for (let k = 1; k < count / 2; k++) {
    exactly *= (count - k + 1) / k
    atMost += exactly
    if (2 * atMost <= 1 - confidence) dropped = k
  }
  return { median: median(sorted), low: sorted[dropped]!, high: sorted[count - 1 - dropped]! }
}

export function ratios(ours: readonly number[], theirs: readonly number[]): number[] {
  return ours.map((value, round) => value / theirs[round]!)
}

/** The factor by which two copies of one server may differ, for a ratio to mean anything. */
const controlMax = 1.1

/** @param controls each round's ratio of the two copies */
export function ratioText({ median: middle, low, high }: Spread, controls: readonly number[]): string {
  const control = median(controls)
  const isQuiet = control <= controlMax && control >= 1 / controlMax
  return isQuiet ? `${middle.toFixed(2)} (${low.toFixed(2)}-${high.toFixed(2)})` : 'too noisy'
}

export interface Judgement {
  ratio: Spread
  /** The factor, 1 or more, by which two copies of one server may seem to differ. */
  control: number
  verdict: Verdict
}

/**
 * @param measured each round's ratio of ours to the peer's
 * @param controls each round's ratio of the two copies
 */
export function judge(measured: readonly number[], controls: readonly number[], bar: Bar): Judgement {
  const ratio = spreadOf(measured)
  const { low, high } = spreadOf(controls)
  const control = Math.max(high, 1 / low)
  const limit = 'atMost' in bar ? bar.atMost : bar.atLeast
  const distance = Math.max(ratio.median / limit, limit / ratio.median)
  let verdict: Verdict = ratio.median < limit === 'atMost' in bar ? 'met' : 'missed'
  if (ratio.low <= limit && limit <= ratio.high) verdict = 'within the spread'
  if (distance <= control) verdict = 'within the control'
  if (measured.length < leastRounds) verdict = 'too few rounds'
  return { ratio, control, verdict }
}
