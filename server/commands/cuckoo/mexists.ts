import { oneKey } from '../../../shared/command/command.ts'
import { cuckooCommand, replyPresence } from './filter.ts'

export const cfMexists = cuckooCommand({
  name: 'CF.MEXISTS',
  arity: -3,
  summary: 'Tells which of several items a Cuckoo filter probably has.',
  complexity: 'O(N*L) for N items and L layers.',
  syntax: 'key item...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    ctx.reply.array(args.argc - 2)
    replyPresence(ctx, args)
  },
})
