import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { popCommand } from './pop.ts'

export const zpopmax = command<ServerContext>({
  name: 'ZPOPMAX',
  group: 'sorted-set',
  since: '5.0.0',
  arity: -2,
  summary: 'Takes one or more members off the top of a sorted set, where scores are highest.',
  complexity: 'O(M*log(N)) to take M of N members.',
  syntax: 'key [count:integer]',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'access', 'delete'),
  run(ctx, args) {
    popCommand(ctx, args, true)
  },
})
