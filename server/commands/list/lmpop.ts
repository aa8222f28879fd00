import { command, countedKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { popSeveral } from './pop-from-any.ts'

export const lmpop = command<ServerContext>({
  name: 'LMPOP',
  group: 'list',
  since: '7.0.0',
  arity: -4,
  summary: 'Takes elements from an end of the first list that has any.',
  complexity: 'O(K+N) for K keys and N elements taken.',
  syntax: 'numkeys:integer key... where=(LEFT|RIGHT) [COUNT count:integer]',
  flags: ['write', 'movablekeys'],
  keys: countedKeys(1, 'RW', 'access', 'delete'),
  run: (ctx, args) => popSeveral(ctx, args, 1),
})
