import { oneKey } from '../../../shared/command/command.ts'
import { cuckooCommand } from './filter.ts'

export const cfAddnx = cuckooCommand({
  name: 'CF.ADDNX',
  arity: 3,
  summary: 'Puts an item into a Cuckoo filter unless it seems to be there.',
  complexity: 'O(L+K) for L layers and K fingerprints that move.',
  syntax: 'key item',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.rare().addOne(ctx, args, true),
})
