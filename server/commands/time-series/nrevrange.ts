import { countedKeys } from '../../../shared/command/command.ts'
import { JOINED_COMPLEXITY, JOINED_SYNTAX, LATER_RELEASE } from './query-syntax.ts'
import { seriesCommand } from './series-command.ts'

export const tsNrevrange = seriesCommand({
  name: 'TS.NREVRANGE',
  since: LATER_RELEASE,
  arity: -5,
  summary: 'Gives several series side by side, with a row for each time, the latest first.',
  complexity: JOINED_COMPLEXITY,
  syntax: JOINED_SYNTAX,
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1, 'RO', 'access'),
  run(ctx, args) {
    ctx.node.lazyCode.series().runQuery(ctx, 'TS.NREVRANGE', args)
  },
})
