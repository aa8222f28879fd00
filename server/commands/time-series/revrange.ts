import { oneKey } from '../../../shared/command/command.ts'
import { QUERY_SYNTAX } from './query-options.ts'
import { RANGE_COMPLEXITY, replyRange } from './reply-range.ts'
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
    replyRange(ctx, args, true)
  },
})
