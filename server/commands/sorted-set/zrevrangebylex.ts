import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { LEX, REVERSE, rangeCommand } from './range.ts'

export const zrevrangebylex = command<ServerContext>({
  name: 'ZREVRANGEBYLEX',
  group: 'sorted-set',
  since: '2.8.9',
  arity: -4,
  summary: 'ZRANGEBYLEX backwards, with the upper bound first.',
  complexity: 'O(log(N)+M) to list M of N members.',
  syntax: 'key max min [offset_count=LIMIT (offset:integer count:integer)]',
  flags: ['readonly'],
  deprecated: { since: '6.2.0', replacedBy: '`ZRANGE ... BYLEX REV`' },
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    rangeCommand(ctx, args, LEX, REVERSE)
  },
})
