import { oneKey } from '../../../shared/command/command.ts'
import { bloomCommand, replyPresence } from './filter.ts'

export const bfMexists = bloomCommand({
  name: 'BF.MEXISTS',
  arity: -3,
  summary: 'Tells which of several items a Bloom filter probably has.',
  complexity: 'O(N*L*H) for N items, and L layers with H hashes each.',
  syntax: 'key item...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    ctx.reply.array(args.argc - 2)
    replyPresence(ctx, args)
  },
})
