/** COMMAND GETKEYSANDFLAGS: the keys in a whole command, and how each is used. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { keyFlags } from '../../command/found-keys.ts'
import { replyFlags } from '../../command/info-reply.ts'
import { keysOfRequest } from './keys-of-request.ts'

export const commandGetkeysandflags = command<CommandContext>({
  name: 'GETKEYSANDFLAGS',
  group: 'server',
  since: '7.0.0',
  arity: -3,
  summary: 'Takes a whole request and picks out its keys, each with how it is used.',
  complexity: 'O(N) for a request of N words.',
  usage: '<command> [<arg> ...]',
  flags: ['loading', 'stale', 'sentinel'],
  route: 'any',
  categories: ['@connection'],
  run(ctx, args) {
    const { reply } = ctx
    const request = args.from(2)
    const keys = keysOfRequest(ctx, request)
    if (keys === null) return
    reply.array(keys.count)
    for (let i = 0; i < keys.count; i++) {
      const at = keys.at[i]!
      reply.array(2)
      reply.bulk(request.buf, request.off[at]!, request.len[at]!)
      replyFlags(reply, keyFlags(keys.use[i]!))
    }
  },
})
