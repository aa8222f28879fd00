import { MATCHING_COMPLEXITY, SHOWN_SYNTAX } from './query-syntax.ts'
import { seriesCommand } from './series-command.ts'

export const tsMget = seriesCommand({
  name: 'TS.MGET',
  arity: -3,
  summary: 'TS.GET for each series with certain labels.',
  complexity: `${MATCHING_COMPLEXITY}.`,
  syntax: `[LATEST] ${SHOWN_SYNTAX} FILTER matcher...`,
  flags: ['readonly'],
  route: 'query:any',
  run(ctx, args) {
    ctx.node.lazyCode.series().runQuery(ctx, 'TS.MGET', args)
  },
})
