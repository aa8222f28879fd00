import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { AUTO, rangeCommand } from './range.ts'

export const zrange = command<ServerContext>({
  name: 'ZRANGE',
  group: 'sorted-set',
  since: '1.2.0',
  arity: -4,
  summary: 'Lists the members between two ranks, scores or names, in either direction.',
  complexity: 'O(log(N)+M) to list M of N members.',
  syntax:
    'key start stop sortby=[BYSCORE|BYLEX]@6.2.0 [REV@6.2.0] [offset_count=LIMIT (offset:integer ' +
    'count:integer)@6.2.0] [WITHSCORES]',
  flags: ['readonly'],
  history: [['6.2.0', 'New options: `BYSCORE`, `BYLEX`, `REV`, `LIMIT`.']],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    rangeCommand(ctx, args, AUTO, AUTO)
  },
})
