import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { FORWARD, LEX, rangeCommand } from './range.ts'

export const zrangebylex = command<ServerContext>({
  name: 'ZRANGEBYLEX',
  group: 'sorted-set',
  since: '2.8.9',
  arity: -4,
  summary: 'Lists the members between two bounds in byte order. Scores must be equal.',
  complexity: 'O(log(N)+M) to list M of N members.',
  syntax: 'key min max [offset_count=LIMIT (offset:integer count:integer)]',
  flags: ['readonly'],
  deprecated: { since: '6.2.0', replacedBy: '`ZRANGE ... BYLEX`' },
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    rangeCommand(ctx, args, LEX, FORWARD)
  },
})
