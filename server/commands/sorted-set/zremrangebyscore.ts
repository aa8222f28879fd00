import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { removeCommand, SCORE } from './range.ts'

export const zremrangebyscore = command<ServerContext>({
  name: 'ZREMRANGEBYSCORE',
  group: 'sorted-set',
  since: '1.2.0',
  arity: 4,
  summary: 'Drops the members whose scores lie between two bounds.',
  complexity: 'O(log(N)+M) to drop M of N members.',
  syntax: 'key min:double max:double',
  flags: ['write'],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    removeCommand(ctx, args, SCORE, 'zremrangebyscore')
  },
})
