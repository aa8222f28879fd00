import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { addCommand, INCR } from './add.ts'

export const zincrby = command<ServerContext>({
  name: 'ZINCRBY',
  group: 'sorted-set',
  since: '1.2.0',
  arity: 4,
  summary: "Adds an amount to a member's score. A missing member starts from 0.",
  complexity: 'O(log(N)) for a set of N members.',
  syntax: 'key increment:integer member',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    addCommand(ctx, args, INCR)
  },
})
