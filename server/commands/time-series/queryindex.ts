import type { Args } from '../../../shared/resp/args.ts'
import { readMatchers } from './label-options.ts'
import { type LabelQuery, runLabelQuery } from './label-query.ts'
import { MATCHING_COMPLEXITY } from './matching.ts'
import { seriesCommand } from './series-command.ts'

export const tsQueryindex = seriesCommand({
  name: 'TS.QUERYINDEX',
  arity: -2,
  summary: 'Names the series with certain labels, as far as the user may read them.',
  complexity: `${MATCHING_COMPLEXITY}.`,
  syntax: 'matcher...',
  flags: ['readonly'],
  run(ctx, args) {
    runLabelQuery(ctx, 'TS.QUERYINDEX', args, readQueryindex(args))
  },
})

export function readQueryindex(args: Args): LabelQuery {
  return {
    matchers: readMatchers(args, 1, args.argc),
    ifDenied: 'omit',
    needsLabels: false,
    collect: () => ({ labels: [] }),
    reply({ reply }, { names: { buf, off, len, argc } }) {
      reply.set(argc)
      for (let i = 0; i < argc; i++) reply.bulk(buf, off[i]!, len[i]!)
    },
    answer:
      ({ keys }) =>
      reply => {
        reply.set(keys.length)
        for (const key of keys) reply.bulkText(key)
        return false
      },
  }
}
