/** SPUBLISH: like PUBLISH, for shard channels, which patterns do not match. */
import { command, oneKey } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const spublish = command<CommandContext>({
  name: 'SPUBLISH',
  group: 'pubsub',
  since: '7.0.0',
  arity: 3,
  summary: 'PUBLISH for a shard channel, whose messages stay within the shard of its slot.',
  complexity: 'O(N) for N receivers.',
  syntax: 'shardchannel message',
  flags: ['pubsub', 'loading', 'stale', 'fast', 'may_replicate'],
  route: 'channel',
  keys: oneKey('not_key'),
  run(ctx, args) {
    const kind = ctx.host.keepMessage?.(args, true) ?? 'plain'
    ctx.reply.integer(ctx.pubsub.spublish(args.view(1), args.view(2), kind))
    ctx.host.passMessage?.(args, true, kind)
  },
})
