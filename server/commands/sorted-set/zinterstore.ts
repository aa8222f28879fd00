import { command, countedKeys, oneKey } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { INTER } from './operations.ts'

export const zinterstore = command<NodeContext>({
  name: 'ZINTERSTORE',
  group: 'sorted-set',
  since: '2.0.0',
  arity: -4,
  summary: 'Stores what ZINTER would list as a sorted set, and tells its size.',
  complexity: 'O(K*N+M*log(M)) for K sets, the smallest with N members, and a result of M.',
  syntax:
    'destination:key numkeys:integer key#1... [WEIGHTS weight:integer...] ' +
    '[AGGREGATE (SUM|MIN|MAX|COUNT@8.8.0)]',
  flags: ['write', 'denyoom', 'movablekeys'],
  history: [['8.8.0', '`AGGREGATE` can be `COUNT`.']],
  keys: [...oneKey('OW', 'update'), ...countedKeys(2, 'RO', 'access')],
  run: (ctx, args) => ctx.node.lazyCode.combine().storeCommand(ctx, args, INTER, 'zinterstore'),
})
