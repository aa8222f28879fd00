/** What the commands of time series share: their errors, their arguments, and the series of a key. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { isInt64Text } from '../../../shared/bytes/integer.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { wrongArity as arityError, errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { refusal, SeriesError, TIME_MAX } from '../../values/time-series/limits.ts'
import type { Series } from '../../values/time-series/series.ts'
import { seriesType } from '../../values/time-series/series-type.ts'
import { type Family, family } from '../family.ts'

export const seriesCommand: Family<NodeContext> = family('timeseries', SeriesError)

export function wrongArity(args: Args): SeriesError {
  return new SeriesError(arityError(lowerCase(args.text(0))))
}

/**
 * The first argument from `from` on that is this word, or -1. Redis looks for each option like this, so they
 * come in any order, and other words are passed over.
 */
export function find(args: Args, word: string, from: number): number {
  for (let i = from; i < args.argc; i++) if (args.len[i] === word.length && args.is(i, word)) return i
  return -1
}

/** NaN if there is no such argument, or it has more than 64 bits. Beyond 53 bits it is infinite. */
export function integerAt(args: Args, i: number): number {
  if (i >= args.argc) return Number.NaN
  const n = args.integer(i)
  if (!Number.isNaN(n) || !isInt64Text(args.buf, args.off[i]!, args.len[i]!)) return n
  return args.text(i, 1) === '-' ? Number.NEGATIVE_INFINITY : Number.POSITIVE_INFINITY
}

/**
 * `integerAt` for a duration or the end of a range, where all numbers beyond the last timestamp are alike.
 */
export function spanAt(args: Args, i: number): number {
  return Math.min(integerAt(args, i), TIME_MAX)
}

/** NaN if there is no such argument, or it is no number. */
export function doubleAt(args: Args, i: number): number {
  return i < args.argc ? args.double(i) : Number.NaN
}

/** The series that has just been looked up with this result, which must be one. */
export function seriesOf(ctx: NodeContext, ref: number): Series {
  if (ref === 0) throw refusal('the key does not exist')
  if (!ctx.holds(seriesType)) throw new SeriesError(`ERR ${errors.wrongType}`)
  return ctx.values.series.open()
}
