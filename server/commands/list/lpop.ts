import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { popElements } from './pop-elements.ts'

export const lpop = command<ServerContext>({
  name: 'LPOP',
  group: 'list',
  since: '1.0.0',
  arity: -2,
  summary: 'Takes one or more elements off the head of a list.',
  complexity: 'O(N) for N elements taken.',
  syntax: 'key [count:integer@6.2.0]',
  flags: ['write', 'fast'],
  history: [['6.2.0', 'Takes a count.']],
  keys: oneKey('RW', 'access', 'delete'),
  run: (ctx, args) => popElements(ctx, args, true),
})
