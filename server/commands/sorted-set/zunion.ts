import { command, countedKeys } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { UNION } from './operations.ts'

export const zunion = command<NodeContext>({
  name: 'ZUNION',
  group: 'sorted-set',
  since: '6.2.0',
  arity: -3,
  summary: 'Lists the members that are in any of the sorted sets, combining their scores.',
  complexity: 'O(N*log(M)) for N members in all the sets and a result of M.',
  syntax:
    'numkeys:integer key... [WEIGHTS weight:integer...] ' +
    '[AGGREGATE (SUM|MIN|MAX|COUNT@8.8.0)] [WITHSCORES]',
  flags: ['readonly', 'movablekeys'],
  history: [['8.8.0', '`AGGREGATE` can be `COUNT`.']],
  keys: countedKeys(1, 'RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.combine().combineCommand(ctx, args, UNION),
})
