import { command, countedKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { popSeveral } from './pop-from-any.ts'

export const blmpop = command<ServerContext>({
  name: 'BLMPOP',
  group: 'list',
  since: '7.0.0',
  arity: -5,
  summary: 'LMPOP that waits while all the lists are empty.',
  complexity: 'O(K+N) for K keys and N elements taken.',
  syntax: 'timeout:double numkeys:integer key... where=(LEFT|RIGHT) [COUNT count:integer]',
  flags: ['write', 'blocking', 'movablekeys'],
  keys: countedKeys(2, 'RW', 'access', 'delete'),
  run: (ctx, args) => popSeveral(ctx, args, 2),
})
