import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { sourceAndTarget } from './list-keys.ts'

export const blmovem = command<NodeContext>({
  name: 'BLMOVEM',
  group: 'list',
  since: '8.10.0',
  arity: -6,
  summary: 'LMOVEM that waits until the source has enough elements.',
  complexity: 'O(N) for N elements moved.',
  syntax:
    'source:key destination:key#1 wherefrom=(LEFT|RIGHT) whereto=(LEFT|RIGHT) timeout:double ' +
    'how-many=[selector=(COUNT count:integer|EXACTLY exactly:integer) ordering=(OBO|BULK)]',
  flags: ['write', 'denyoom', 'blocking'],
  keys: sourceAndTarget,
  run: (ctx, args) => ctx.node.lazyCode.rare().moveElements(ctx, args, 5),
})
