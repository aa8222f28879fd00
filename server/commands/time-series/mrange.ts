import { runLabelQuery } from './label-query.ts'
import { RANGES_COMPLEXITY, RANGES_SYNTAX, readRanges } from './reply-ranges.ts'
import { seriesCommand } from './series-command.ts'

export const tsMrange = seriesCommand({
  name: 'TS.MRANGE',
  arity: -4,
  summary: 'TS.RANGE for each series with certain labels. GROUPBY merges those that agree in one label.',
  complexity: RANGES_COMPLEXITY,
  syntax: RANGES_SYNTAX,
  flags: ['readonly'],
  run(ctx, args) {
    runLabelQuery(ctx, 'TS.MRANGE', args, readRanges(args, false))
  },
})
