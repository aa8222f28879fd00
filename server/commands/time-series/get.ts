import { oneKey } from '../../../shared/command/command.ts'
import { refusal } from '../../values/time-series/limits.ts'
import { latestOf } from './links.ts'
import { writeLast } from './replies.ts'
import { seriesCommand, seriesOf, wrongArity } from './series-command.ts'

export const tsGet = seriesCommand({
  name: 'TS.GET',
  arity: -2,
  summary:
    "Gives the latest sample. With LATEST, that of a rule's destination is the bucket that is still open.",
  complexity: 'O(1)',
  syntax: 'key [LATEST]',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    if (args.argc > 3) throw wrongArity(args)
    const series = seriesOf(ctx, ctx.db.read(args, 1))
    if (args.argc === 3 && !args.is(2, 'LATEST')) throw refusal('wrong 3rd argument')
    writeLast(ctx.reply, series, args.argc === 3 ? latestOf(ctx, args.text(1), series) : null)
  },
})
