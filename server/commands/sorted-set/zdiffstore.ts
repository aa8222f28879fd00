import { command, countedKeys, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { DIFF } from './operations.ts'

export const zdiffstore = command<NodeContext>({
  name: 'ZDIFFSTORE',
  group: 'sorted-set',
  since: '6.2.0',
  arity: -4,
  summary: 'Stores what ZDIFF would list as a sorted set, and tells its size.',
  complexity: 'O(K*N+M*log(M)) for K sets, the first with N members, and a result of M.',
  syntax: 'destination:key numkeys:integer key#1...',
  flags: ['write', 'denyoom', 'movablekeys'],
  keys: [...oneKey('OW', 'update'), ...countedKeys(2, 'RO', 'access')],
  run: (ctx, args) => ctx.node.lazyCode.combine().storeCommand(ctx, args, DIFF, 'zdiffstore'),
})
