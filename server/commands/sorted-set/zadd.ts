import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { addCommand } from './add.ts'

export const zadd = command<ServerContext>({
  name: 'ZADD',
  group: 'sorted-set',
  since: '1.2.0',
  arity: -4,
  summary: 'Gives members of a sorted set their scores, inserting those that are new.',
  complexity: 'O(M*log(N)) for M members given and a set of N.',
  syntax:
    'key condition=[NX|XX]@3.0.2 comparison=[GT|LT]@6.2.0 [change=CH@3.0.2] [increment=INCR@3.0.2] ' +
    '(score:double member)...',
  flags: ['write', 'denyoom', 'fast'],
  history: [
    ['2.4.0', 'Takes several members.'],
    ['3.0.2', 'New options: `NX`, `XX`, `CH`, `INCR`.'],
    ['6.2.0', 'New conditions: `GT`, `LT`.'],
  ],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    addCommand(ctx, args, 0)
  },
})
