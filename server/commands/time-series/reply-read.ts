/** TS.READ. A request that waits runs again after each change of its series, and at its deadline. */
import { Args } from '../../../shared/resp/args.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { NodeContext } from '../../subsystems.ts'
import { SeriesError, TIME_MAX } from '../../values/time-series/limits.ts'
import { readRange } from '../../values/time-series/range.ts'
import type { Series } from '../../values/time-series/series.ts'
import { seriesType } from '../../values/time-series/series-type.ts'
import { type } from '../../values/type-numbers.ts'
import { replySections, result } from './replies.ts'
import { find, integerAt, spanAt, wrongArity } from './series-command.ts'
import { endAt, endOf } from './series-end.ts'

const WISH = { type: type.module, wake: 'growsOrGoes', reply: 'rest' } as const
const UNFILTERED = { to: TIME_MAX, isReversed: false, times: null, values: null, aggregation: null }
const UNKNOWN_END = 'UNBLOCKED the primary has changed, and does not know what $ stood for'
const CANNOT_WAIT =
  'TSDB: blocking TS.READ (with BLOCK) is not allowed inside MULTI, EVAL, or a deny-blocking context'

interface Options {
  /** 0: for ever. */
  readonly timeoutMs: number
  /** The samples to wait for; 0 without BLOCK. */
  readonly least: number
  readonly most: number
}

export function replyRead(ctx: NodeContext, args: Args): void {
  const { timeoutMs, least, most } = readOptions(args)
  const isRelative = args.is(2, '+') || args.is(2, '$')
  const given = isRelative || args.is(2, '-') ? 0 : Math.min(integerAt(args, 2), TIME_MAX + 1)
  if (!(given >= 0)) throw new SeriesError('TSDB: invalid timestamp')
  const series = openSeries(ctx, args)
  const from = isRelative && series !== null ? resolve(ctx, args, series, least > 0) : given
  const deadline = ctx.engine.keyWaits.servedDeadline
  const isOver = deadline !== null && (series === null || deadline <= ctx.now)
  if (isOver || (series?.countFrom(from, least) ?? 0) >= least) {
    result.clear()
    if (series !== null) readRange(series, { ...UNFILTERED, from, count: most }, null, result)
    return replySections(ctx, [{ end: result.length }], 2)
  }
  if (!ctx.mayWait()) throw new SeriesError(CANNOT_WAIT)
  // The time must stay the same while the client waits, also on the next primary.
  if (isRelative) ctx.client.link?.readsAfter(String(from))
  const words = Array.from({ length: args.argc }, (_, i) => (i === 2 ? String(from) : args.view(i)))
  const lookAt = deadline ?? ctx.engine.waiting.deadline(timeoutMs)
  ctx.waitForKeys(Args.ofList(words), 1, 1, timeoutMs, WISH, lookAt)
}

/** As in Redis, these errors have no code. */
function readOptions(args: Args): Options {
  const [block, limit] = [find(args, 'BLOCK', 3), find(args, 'MAX_COUNT', 3)]
  if (args.argc !== 3 + (block < 0 ? 0 : 3) + (limit < 0 ? 0 : 2)) throw wrongArity(args)
  const [timeoutMs, least] = block < 0 ? [0, 0] : [spanAt(args, block + 1), integerAt(args, block + 2)]
  if (!(timeoutMs >= 0) || Number.isNaN(least))
    throw new SeriesError('TSDB: BLOCK milliseconds must be a non-negative integer')
  if (block >= 0 && least <= 0) throw new SeriesError('TSDB: BLOCK min_count must be a positive integer')
  const most = limit < 0 ? Number.POSITIVE_INFINITY : integerAt(args, limit + 1)
  if (!(most > 0)) throw new SeriesError('TSDB: MAX_COUNT must be a positive integer')
  if (least > most) throw new SeriesError('TSDB: BLOCK min_count must be <= MAX_COUNT')
  return { timeoutMs, least, most }
}

function openSeries(ctx: NodeContext, args: Args): Series | null {
  if (ctx.db.read(args, 1) === 0) return null
  if (!ctx.holds(seriesType)) throw new SeriesError(errors.wrongType)
  return ctx.values.series.open()
}

/** The time that `+` or `$` stands for. */
function resolve({ client, db }: NodeContext, args: Args, series: Series, blocks: boolean): number {
  if (args.is(2, '+')) return series.lastTime
  const sentAt = blocks ? (client.link?.sentAt ?? 0) : 0
  const end = sentAt > 0 ? endAt(db, series, sentAt) : endOf(series)
  if (end === null) throw new SeriesError(UNKNOWN_END)
  return end
}
