import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { RANK, REVERSE, rangeCommand } from './range.ts'

export const zrevrange = command<ServerContext>({
  name: 'ZREVRANGE',
  group: 'sorted-set',
  since: '1.2.0',
  arity: -4,
  summary: 'Lists the members between two ranks, counting from the highest score.',
  complexity: 'O(log(N)+M) to list M of N members.',
  syntax: 'key start:integer stop:integer [WITHSCORES]',
  flags: ['readonly'],
  deprecated: { since: '6.2.0', replacedBy: '`ZRANGE ... REV`' },
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    rangeCommand(ctx, args, RANK, REVERSE)
  },
})
