import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { REVERSE, rangeCommand, SCORE } from './range.ts'

export const zrevrangebyscore = command<ServerContext>({
  name: 'ZREVRANGEBYSCORE',
  group: 'sorted-set',
  since: '2.2.0',
  arity: -4,
  summary: 'ZRANGEBYSCORE backwards, with the upper bound first.',
  complexity: 'O(log(N)+M) to list M of N members.',
  syntax: 'key max:double min:double [WITHSCORES] [offset_count=LIMIT (offset:integer count:integer)]',
  flags: ['readonly'],
  history: [['2.1.6', 'A `(` before a bound leaves that score out.']],
  deprecated: { since: '6.2.0', replacedBy: '`ZRANGE ... BYSCORE REV`' },
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    rangeCommand(ctx, args, SCORE, REVERSE)
  },
})
