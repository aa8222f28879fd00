/** Adding a sample. Refusals are results, not exceptions: a client may send duplicates all the time. */
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import { afterAppend, afterInsert } from '../../values/time-series/compaction.ts'
import type { Policy } from '../../values/time-series/duplicates.ts'
import { TIME_MAX } from '../../values/time-series/limits.ts'
import type { Series } from '../../values/time-series/series.ts'
import { NO_VALUE, parseValue } from '../../values/time-series/value-text.ts'
import { destinationsOf } from './links.ts'
import { integerAt } from './series-command.ts'
import { noteEnd } from './series-end.ts'

const ASTERISK = 0x2a

export const NOT_A_SERIES = 'ERR TSDB: the key is not a TSDB key'
const TOO_OLD = 'ERR TSDB: Timestamp is older than retention'
const BLOCKED =
  'ERR TSDB: Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, or ' +
  'either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM'

/** The sample that is being added. Its fields keep doubles out of the heap, as arguments would not. */
export const sample = { time: 0.5, value: 0.5 }

export function isNow(args: Args, i: number): boolean {
  return args.len[i] === 1 && args.buf[args.off[i]!] === ASTERISK
}

/** `ctx.now` is an estimate, and may go back. */
export function nowOf(ctx: NodeContext): number {
  return Math.floor(ctx.wallUs() / 1000)
}

/** Why an integer from `integerAt` is no timestamp, or null. */
export function timeError(time: number): string | null {
  if (time >= 0 && time <= TIME_MAX) return null
  if (Number.isNaN(time)) return 'ERR TSDB: invalid timestamp'
  return `ERR TSDB: invalid timestamp, must be ${time < 0 ? 'a nonnegative integer' : `at most ${TIME_MAX}`}`
}

/** Sets `sample` from the two arguments after the key at `at`; returns an error or null. */
export function readSample(args: Args, at: number, now: number): string | null {
  sample.time = isNow(args, at + 1) ? now : integerAt(args, at + 1)
  sample.value = parseValue(args.buf, args.off[at + 2]!, args.len[at + 2]!)
  return sample.value === NO_VALUE ? 'ERR TSDB: invalid value' : timeError(sample.time)
}

/**
 * Adds `sample` to the series at argument `at`, and replies. False if it is refused or ignored. Without a
 * `policy`, that of the series applies.
 */
export function addSample(ctx: NodeContext, args: Args, at: number, series: Series, policy: Policy): boolean {
  const { time, value } = sample
  const { reply } = ctx
  let isNext = true
  noteEnd(ctx.db, series)
  if (!series.appendUsual(time, value)) {
    ctx.brief = false
    const applied = policy ?? series.policy
    if (time < series.horizon) return refuse(ctx, TOO_OLD)
    if (series.ignores(time, value, applied)) {
      reply.integer(series.lastTime)
      return false
    }
    isNext = series.isNext(time)
    if (!series.put(time, value, applied)) return refuse(ctx, BLOCKED)
  }
  ctx.db.grew()
  if (series.rules.length > 0) {
    if (isNext) afterAppend(series, time, value, destinationsOf(ctx, args, at))
    else afterInsert(series, time, destinationsOf(ctx, args, at))
  }
  reply.integer(time)
  return true
}

export function refuse(ctx: NodeContext, error: string): false {
  ctx.reply.error(error)
  return false
}
