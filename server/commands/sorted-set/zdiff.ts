import { command, countedKeys } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { DIFF } from './operations.ts'

export const zdiff = command<NodeContext>({
  name: 'ZDIFF',
  group: 'sorted-set',
  since: '6.2.0',
  arity: -3,
  summary: 'Lists the members of the first sorted set that none of the others has.',
  complexity: 'O(K*N+M*log(M)) for K sets, the first with N members, and a result of M.',
  syntax: 'numkeys:integer key... [WITHSCORES]',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1, 'RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.combine().combineCommand(ctx, args, DIFF),
})
