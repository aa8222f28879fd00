import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { popElements } from './pop-elements.ts'

export const rpop = command<ServerContext>({
  name: 'RPOP',
  group: 'list',
  since: '1.0.0',
  arity: -2,
  summary: 'Takes one or more elements off the tail of a list.',
  complexity: 'O(N) for N elements taken.',
  syntax: 'key [count:integer@6.2.0]',
  flags: ['write', 'fast'],
  history: [['6.2.0', 'Takes a count.']],
  keys: oneKey('RW', 'access', 'delete'),
  run: (ctx, args) => popElements(ctx, args, false),
})
