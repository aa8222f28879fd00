import { readMatchers, readShown, SHOWN_SYNTAX, shownLabels } from './label-options.ts'
import { latestOf } from './links.ts'
import { MATCHING_COMPLEXITY, Matching } from './matching.ts'
import { writeAllLabels, writeLabels, writeLast } from './replies.ts'
import { find, seriesCommand, wrongArity } from './series-command.ts'

export const tsMget = seriesCommand({
  name: 'TS.MGET',
  arity: -3,
  summary: 'TS.GET for each series with certain labels.',
  complexity: `${MATCHING_COMPLEXITY}.`,
  syntax: `[LATEST] ${SHOWN_SYNTAX} FILTER matcher...`,
  flags: ['readonly'],
  run(ctx, args) {
    const { reply } = ctx
    const filter = find(args, 'FILTER', 1)
    if (filter < 0) throw wrongArity(args)
    const shown = readShown(args, 1)
    const isLatest = find(args, 'LATEST', 1) >= 0
    const matching = new Matching(ctx, args, readMatchers(args, filter + 1, args.argc), 'refuse')
    const { buf, off, len, argc } = matching.names
    if (reply.resp3) reply.map(argc)
    else reply.array(argc)
    for (let i = 0; i < argc; i++) {
      const series = matching.read(i)
      if (!reply.resp3) reply.array(3)
      reply.bulk(buf, off[i]!, len[i]!)
      if (reply.resp3) reply.array(2)
      if (shown === 'all') writeAllLabels(reply, series)
      else writeLabels(reply, shownLabels(shown, series))
      writeLast(reply, series, isLatest ? latestOf(ctx, matching.keys[i]!, series) : null)
    }
  },
})
