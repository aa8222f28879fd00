import { command, countedKeys } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { INTER } from './operations.ts'

export const zinter = command<NodeContext>({
  name: 'ZINTER',
  group: 'sorted-set',
  since: '6.2.0',
  arity: -3,
  summary: 'Lists the members that all the sorted sets have in common, combining their scores.',
  complexity: 'O(K*N+M*log(M)) for K sets, the smallest with N members, and a result of M.',
  syntax:
    'numkeys:integer key... [WEIGHTS weight:integer...] ' +
    '[AGGREGATE (SUM|MIN|MAX|COUNT@8.8.0)] [WITHSCORES]',
  flags: ['readonly', 'movablekeys'],
  history: [['8.8.0', '`AGGREGATE` can be `COUNT`.']],
  keys: countedKeys(1, 'RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.combine().combineCommand(ctx, args, INTER),
})
