import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { RANK, removeCommand } from './range.ts'

export const zremrangebyrank = command<ServerContext>({
  name: 'ZREMRANGEBYRANK',
  group: 'sorted-set',
  since: '2.0.0',
  arity: 4,
  summary: 'Drops the members from one rank to another, both included.',
  complexity: 'O(log(N)+M) to drop M of N members.',
  syntax: 'key start:integer stop:integer',
  flags: ['write'],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    removeCommand(ctx, args, RANK, 'zremrangebyrank')
  },
})
