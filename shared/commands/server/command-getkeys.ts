/** COMMAND GETKEYS: the keys in a whole command. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { keysOfRequest } from './keys-of-request.ts'

export const commandGetkeys = command<CommandContext>({
  name: 'GETKEYS',
  group: 'server',
  since: '2.8.13',
  arity: -3,
  summary: 'Takes a whole request and picks out its keys.',
  complexity: 'O(N) for a request of N words.',
  usage: '<command> [<arg> ...]',
  flags: ['loading', 'stale', 'sentinel'],
  route: 'any',
  categories: ['@connection'],
  run(ctx, args) {
    const request = args.from(2)
    const keys = keysOfRequest(ctx, request)
    if (keys === null) return
    ctx.reply.array(keys.count)
    for (const at of keys.at.subarray(0, keys.count))
      ctx.reply.bulk(request.buf, request.off[at]!, request.len[at]!)
  },
})
