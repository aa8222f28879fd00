import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { popCommand } from './pop.ts'

export const zpopmin = command<ServerContext>({
  name: 'ZPOPMIN',
  group: 'sorted-set',
  since: '5.0.0',
  arity: -2,
  summary: 'Takes one or more members off the bottom of a sorted set, where scores are lowest.',
  complexity: 'O(M*log(N)) to take M of N members.',
  syntax: 'key [count:integer]',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'access', 'delete'),
  run(ctx, args) {
    popCommand(ctx, args, false)
  },
})
