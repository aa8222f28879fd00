import { oneKey } from '../../../shared/command/command.ts'
import { LATER_RELEASE, RANGE_COMPLEXITY } from './query-syntax.ts'
import { seriesCommand } from './series-command.ts'

export const tsRead = seriesCommand({
  name: 'TS.READ',
  since: LATER_RELEASE,
  arity: -3,
  summary: 'Gives the samples from a time on, and can wait until there are enough.',
  complexity: RANGE_COMPLEXITY,
  syntax: 'key timestamp [wait=BLOCK (milliseconds:integer least:integer)] [MAX_COUNT most:integer]',
  flags: ['readonly', 'blocking'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    ctx.node.lazyCode.series().runQuery(ctx, 'TS.READ', args)
  },
})
