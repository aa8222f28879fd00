import { RANGES_COMPLEXITY, RANGES_SYNTAX } from './query-syntax.ts'
import { seriesCommand } from './series-command.ts'

export const tsMrange = seriesCommand({
  name: 'TS.MRANGE',
  arity: -4,
  summary: 'TS.RANGE for each series with certain labels. GROUPBY merges those that agree in one label.',
  complexity: RANGES_COMPLEXITY,
  syntax: RANGES_SYNTAX,
  flags: ['readonly'],
  route: 'query:any',
  run(ctx, args) {
    ctx.node.lazyCode.series().runQuery(ctx, 'TS.MRANGE', args)
  },
})
