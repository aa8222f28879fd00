import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { countCommand, LEX } from './range.ts'

export const zlexcount = command<ServerContext>({
  name: 'ZLEXCOUNT',
  group: 'sorted-set',
  since: '2.8.9',
  arity: 4,
  summary: 'Counts the members between two bounds in byte order. Scores must be equal.',
  complexity: 'O(log(N)) for a set of N members.',
  syntax: 'key min max',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    countCommand(ctx, args, LEX)
  },
})
