import { oneKey } from '../../../shared/command/command.ts'
import { cuckooCommand } from './filter.ts'

export const cfInsert = cuckooCommand({
  name: 'CF.INSERT',
  arity: -4,
  summary: 'Puts items into a Cuckoo filter, and names the capacity in case it is new.',
  complexity: 'O(N*(L+K)) for N items, L layers and K fingerprints that move.',
  syntax: 'key [CAPACITY capacity:integer] [NOCREATE] ITEMS item...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.rare().addMany(ctx, args, false),
})
