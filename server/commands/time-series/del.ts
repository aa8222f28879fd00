import { oneKey } from '../../../shared/command/command.ts'
import { afterRemove } from '../../values/time-series/compaction.ts'
import { refusal } from '../../values/time-series/limits.ts'
import { destinationsOf, feeds } from './links.ts'
import { seriesCommand, seriesOf } from './series-command.ts'
import { readSpan } from './span-options.ts'

const BEYOND_RETENTION =
  'When a series has compactions, deleting samples or compaction buckets beyond the series retention ' +
  'period is not possible'

export const tsDel = seriesCommand({
  name: 'TS.DEL',
  arity: 4,
  summary: 'Removes the samples from one time to another, and corrects the destinations of the rules.',
  complexity:
    'O(C) for C chunks in the range. Those at its ends are rewritten, and three buckets for each rule.',
  syntax: 'key from to',
  flags: ['write'],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    const { from, to } = readSpan(args, 2)
    const series = seriesOf(ctx, ctx.db.write(args, 1))
    const { rules, horizon, lastTime } = series
    // A bucket cannot be computed again from samples that retention has taken.
    const isLost = (destination: string, index: number): boolean =>
      horizon > 0 && rules.at(index).bucketOf(from) < horizon && feeds(ctx, args.text(1), destination)
    if (rules.destinations.some(isLost)) throw refusal(BEYOND_RETENTION)
    const removed = series.remove(from, to)
    if (from <= to) afterRemove(series, { from, to, lastTime }, destinationsOf(ctx, args, 1))
    ctx.changed(args, 1, 'd', 'ts.del')
    ctx.reply.integer(removed)
  },
})
