/** TS.NRANGE and TS.NREVRANGE: the ranges of several series, joined by their times. */
import { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import { refusal, SeriesError } from '../../values/time-series/limits.ts'
import { type Query, widthOf } from '../../values/time-series/query.ts'
import { readRange } from '../../values/time-series/range.ts'
import { Rows } from '../../values/time-series/rows.ts'
import { beginWork, isOverworked, TOO_MUCH_WORK } from '../work-limit.ts'
import { latestOf } from './links.ts'
import { readQuery } from './query-options.ts'
import { replySections, result } from './replies.ts'
import { find, integerAt, seriesOf, wrongArity } from './series-command.ts'
import { aggregateNamed, readAggregates } from './span-options.ts'

const KEYS_MAX = 10_000
const MISCOUNTED = 'the number of AGGREGATION arguments must be equal to numkeys'

/** The rows of one series that are not joined yet. */
interface Part {
  at: number
  readonly end: number
  readonly width: number
}

export function replyJoined(ctx: NodeContext, args: Args, isReversed: boolean): void {
  const keys = integerAt(args, 1)
  if (!(keys > 0)) throw refusal('numkeys must be a positive integer')
  if (keys > args.argc - 4) throw wrongArity(args)
  if (keys > KEYS_MAX) throw refusal(`numkeys may be at most ${KEYS_MAX}`)
  const queries = readQueries(args, keys, isReversed)
  const isLatest = find(args, 'LATEST', 4 + keys) >= 0
  const rows = new Rows()
  beginWork()
  const parts = queries.map((query, k): Part => {
    if (isOverworked(ctx, args)) throw new SeriesError(TOO_MUCH_WORK)
    const series = seriesOf(ctx, ctx.db.read(args, 2 + k))
    const at = rows.length
    readRange(series, query, isLatest ? latestOf(ctx, args.text(2 + k), series) : null, rows)
    return { at, end: rows.length, width: widthOf(query) }
  })
  const width = parts.reduce((sum, part) => sum + part.width - 1, 1)
  join(rows.numbers, parts, width, queries[0]!)
  replySections(ctx, [{ end: result.length, isNested: true }], width)
}

/** One for each key. They differ only in their aggregators. */
function readQueries(args: Args, keys: number, isReversed: boolean): Query[] {
  const first = find(args, 'AGGREGATION', 4 + keys) + 1
  if (first === 0 || keys === 1) return new Array<Query>(keys).fill(readQuery(args, 2 + keys, isReversed))
  const after = first + keys
  const lists = Array.from({ length: keys }, (_, k) => {
    if (first + k >= args.argc || !Number.isNaN(integerAt(args, first + k))) throw refusal(MISCOUNTED)
    return readAggregates(args, first + k)
  })
  if (after < args.argc && aggregateNamed(args.keyword(after)) !== undefined) throw refusal(MISCOUNTED)
  // With only the first key's aggregators, the options are those of TS.RANGE.
  const words = Array.from({ length: args.argc - keys + 1 }, (_, i) =>
    args.view(i <= first ? i : i + keys - 1),
  )
  const query = readQuery(Args.ofList(words), 2 + keys, isReversed)
  return lists.map(aggregates => ({ ...query, aggregation: { ...query.aggregation!, aggregates } }))
}

/** Fills `result`. A series without a row at some time has NaN there. */
function join(numbers: Float64Array, parts: readonly Part[], width: number, query: Query): void {
  const sign = query.isReversed ? -1 : 1
  result.clear()
  for (let left = query.count; left > 0; left--) {
    let next = Number.POSITIVE_INFINITY
    for (const { at, end } of parts) if (at < end) next = Math.min(next, sign * numbers[at]!)
    if (next === Number.POSITIVE_INFINITY) return
    const time = sign * next
    let to = result.extend(width)
    const joined = result.numbers
    joined[to++] = time
    for (const part of parts) {
      const has = part.at < part.end && numbers[part.at] === time
      for (let i = 1; i < part.width; i++) joined[to++] = has ? numbers[part.at + i]! : Number.NaN
      if (has) part.at += part.width
    }
  }
}
