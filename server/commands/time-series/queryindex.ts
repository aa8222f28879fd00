import { readMatchers } from './label-options.ts'
import { MATCHING_COMPLEXITY, Matching } from './matching.ts'
import { seriesCommand } from './series-command.ts'

export const tsQueryindex = seriesCommand({
  name: 'TS.QUERYINDEX',
  arity: -2,
  summary: 'Names the series with certain labels, as far as the user may read them.',
  complexity: `${MATCHING_COMPLEXITY}.`,
  syntax: 'matcher...',
  flags: ['readonly'],
  run(ctx, args) {
    const { buf, off, len, argc } = new Matching(ctx, args, readMatchers(args, 1, args.argc), 'omit').names
    ctx.reply.set(argc)
    for (let i = 0; i < argc; i++) ctx.reply.bulk(buf, off[i]!, len[i]!)
  },
})
