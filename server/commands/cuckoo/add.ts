import { oneKey } from '../../../shared/command/command.ts'
import { cuckooCommand } from './filter.ts'

export const cfAdd = cuckooCommand({
  name: 'CF.ADD',
  arity: 3,
  summary: 'Puts an item into a Cuckoo filter, even if it is there; creates the filter if necessary.',
  complexity: 'O(L+K) for L layers and K fingerprints that move.',
  syntax: 'key item',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.rare().addOne(ctx, args, false),
})
