import { command, countedKeys } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'

export const zintercard = command<NodeContext>({
  name: 'ZINTERCARD',
  group: 'sorted-set',
  since: '7.0.0',
  arity: -3,
  summary: 'Counts what ZINTER would list, up to an optional limit.',
  complexity: 'O(K*N) for K sets, the smallest with N members.',
  syntax: 'numkeys:integer key... [LIMIT limit:integer]',
  flags: ['readonly', 'movablekeys'],
  keys: countedKeys(1, 'RO', 'access'),
  run: (ctx, args) => ctx.node.lazyCode.combine().countCommand(ctx, args),
})
