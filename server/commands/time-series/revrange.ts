import { oneKey } from '../../../shared/command/command.ts'
import { QUERY_SYNTAX, RANGE_COMPLEXITY } from './query-syntax.ts'
import { seriesCommand } from './series-command.ts'

export const tsRevrange = seriesCommand({
  name: 'TS.REVRANGE',
  arity: -4,
  summary: 'Gives the samples between two times, or aggregates of them by buckets, the latest first.',
  complexity: RANGE_COMPLEXITY,
  syntax: `key from to ${QUERY_SYNTAX}`,
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    ctx.node.lazyCode.series().replyRange(ctx, args, true)
  },
})
