import { MATCHING_COMPLEXITY } from './query-syntax.ts'
import { seriesCommand } from './series-command.ts'

export const tsQueryindex = seriesCommand({
  name: 'TS.QUERYINDEX',
  arity: -2,
  summary: 'Names the series with certain labels, as far as the user may read them.',
  complexity: `${MATCHING_COMPLEXITY}.`,
  syntax: 'matcher...',
  flags: ['readonly'],
  route: 'query:any',
  run(ctx, args) {
    ctx.node.lazyCode.series().runQuery(ctx, 'TS.QUERYINDEX', args)
  },
})
