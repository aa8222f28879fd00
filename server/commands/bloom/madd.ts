import { oneKey } from '../../../shared/command/command.ts'
import { addItems, bloomCommand, replyOutcomes } from './filter.ts'

export const bfMadd = bloomCommand({
  name: 'BF.MADD',
  arity: -3,
  summary: 'Puts several items into a Bloom filter, which it creates if necessary.',
  complexity: 'O(N*L*H) for N items, and L layers with H hashes each.',
  syntax: 'key item...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run: (ctx, args) => replyOutcomes(ctx, addItems(ctx, args, 2)),
})
