import { LATER_RELEASE, MATCHING_COMPLEXITY } from './query-syntax.ts'
import { seriesCommand } from './series-command.ts'

export const tsQuerylabels = seriesCommand({
  name: 'TS.QUERYLABELS',
  since: LATER_RELEASE,
  arity: -2,
  summary: 'Lists the names of labels, or the values of one, among the series that the user may read.',
  complexity: `${MATCHING_COMPLEXITY}.`,
  syntax: 'listed=(LABELS|VALUES label) [FILTER matcher...]',
  flags: ['readonly'],
  route: 'query:any',
  run(ctx, args) {
    ctx.node.lazyCode.series().runQuery(ctx, 'TS.QUERYLABELS', args)
  },
})
