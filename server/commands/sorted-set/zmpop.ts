import { command, countedKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { popMany } from './pop.ts'

export const zmpop = command<ServerContext>({
  name: 'ZMPOP',
  group: 'sorted-set',
  since: '7.0.0',
  arity: -4,
  summary: 'Takes members from the bottom or the top of the first sorted set that has any.',
  complexity: 'O(K+M*log(N)) for K keys, to take M of N members.',
  syntax: 'numkeys:integer key... where=(MIN|MAX) [COUNT count:integer]',
  flags: ['write', 'movablekeys'],
  keys: countedKeys(1, 'RW', 'access', 'delete'),
  run(ctx, args) {
    popMany(ctx, args, 1)
  },
})
