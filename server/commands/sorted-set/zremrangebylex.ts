import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { LEX, removeCommand } from './range.ts'

export const zremrangebylex = command<ServerContext>({
  name: 'ZREMRANGEBYLEX',
  group: 'sorted-set',
  since: '2.8.9',
  arity: 4,
  summary: 'Drops the members between two bounds in byte order. Scores must be equal.',
  complexity: 'O(log(N)+M) to drop M of N members.',
  syntax: 'key min max',
  flags: ['write'],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    removeCommand(ctx, args, LEX, 'zremrangebylex')
  },
})
