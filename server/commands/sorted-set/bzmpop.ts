import { command, countedKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { popMany } from './pop.ts'

export const bzmpop = command<ServerContext>({
  name: 'BZMPOP',
  group: 'sorted-set',
  since: '7.0.0',
  arity: -5,
  summary: 'ZMPOP that waits while all the sorted sets are empty.',
  complexity: 'O(K+M*log(N)) for K keys, to take M of N members.',
  syntax: 'timeout:double numkeys:integer key... where=(MIN|MAX) [COUNT count:integer]',
  flags: ['write', 'blocking', 'movablekeys'],
  keys: countedKeys(2, 'RW', 'access', 'delete'),
  run(ctx, args) {
    popMany(ctx, args, 2)
  },
})
