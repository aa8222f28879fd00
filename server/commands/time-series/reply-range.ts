/** TS.RANGE and TS.REVRANGE. */
import type { Args } from '../../../shared/resp/args.ts'
import type { NodeContext } from '../../subsystems.ts'
import { widthOf } from '../../values/time-series/query.ts'
import { readRange } from '../../values/time-series/range.ts'
import { latestOf } from './links.ts'
import { readQuery } from './query-options.ts'
import { replySections, result } from './replies.ts'
import { find, seriesOf } from './series-command.ts'

export function replyRange(ctx: NodeContext, args: Args, isReversed: boolean): void {
  const series = seriesOf(ctx, ctx.db.read(args, 1))
  const query = readQuery(args, 2, isReversed)
  const latest = find(args, 'LATEST', 4) < 0 ? null : latestOf(ctx, args.text(1), series)
  readRange(series, query, latest, result.clear())
  replySections(ctx, [{ end: result.length }], widthOf(query))
}
