import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { countCommand, SCORE } from './range.ts'

export const zcount = command<ServerContext>({
  name: 'ZCOUNT',
  group: 'sorted-set',
  since: '2.0.0',
  arity: 4,
  summary: 'Counts the members whose scores lie between two bounds.',
  complexity: 'O(log(N)) for a set of N members.',
  syntax: 'key min:double max:double',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    countCommand(ctx, args, SCORE)
  },
})
