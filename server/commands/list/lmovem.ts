import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { sourceAndTarget } from './list-keys.ts'

export const lmovem = command<NodeContext>({
  name: 'LMOVEM',
  group: 'list',
  since: '8.10.0',
  arity: -5,
  summary: 'Takes several elements from an end of one list and puts them at an end of another.',
  complexity: 'O(N) for N elements moved.',
  syntax:
    'source:key destination:key#1 wherefrom=(LEFT|RIGHT) whereto=(LEFT|RIGHT) how-many=[selector=(COUNT ' +
    'count:integer|EXACTLY exactly:integer) ordering=(OBO|BULK)]',
  flags: ['write', 'denyoom'],
  keys: sourceAndTarget,
  run: (ctx, args) => ctx.node.lazyCode.rare().moveElements(ctx, args, 0),
})
