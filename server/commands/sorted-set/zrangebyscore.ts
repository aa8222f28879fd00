import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { FORWARD, rangeCommand, SCORE } from './range.ts'

export const zrangebyscore = command<ServerContext>({
  name: 'ZRANGEBYSCORE',
  group: 'sorted-set',
  since: '1.0.5',
  arity: -4,
  summary: 'Lists the members whose scores lie between two bounds, lowest first.',
  complexity: 'O(log(N)+M) to list M of N members.',
  syntax: 'key min:double max:double [WITHSCORES@2.0.0] [offset_count=LIMIT (offset:integer count:integer)]',
  flags: ['readonly'],
  history: [['2.0.0', 'New option: `WITHSCORES`.']],
  deprecated: { since: '6.2.0', replacedBy: '`ZRANGE ... BYSCORE`' },
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    rangeCommand(ctx, args, SCORE, FORWARD)
  },
})
