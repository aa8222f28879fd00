import { oneKey } from '../../../shared/command/command.ts'
import { cuckooCommand } from './filter.ts'

export const cfInsertnx = cuckooCommand({
  name: 'CF.INSERTNX',
  arity: -4,
  summary: 'Puts those items into a Cuckoo filter that do not seem to be there.',
  complexity: 'O(N*(L+K)) for N items, L layers and K fingerprints that move.',
  syntax: 'key [CAPACITY capacity:integer] [NOCREATE] ITEMS item...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run: (ctx, args) => ctx.node.lazyCode.rare().addMany(ctx, args, true),
})
