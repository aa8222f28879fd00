import { oneKey } from '../../../shared/command/command.ts'
import { addItems, bloomCommand, replyOutcome } from './filter.ts'

export const bfAdd = bloomCommand({
  name: 'BF.ADD',
  arity: 3,
  summary: 'Puts an item into a Bloom filter, which it creates if necessary.',
  complexity: 'O(L*H) for L layers with H hashes each.',
  syntax: 'key item',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run: (ctx, args) => replyOutcome(ctx, addItems(ctx, args, 2), 0),
})
