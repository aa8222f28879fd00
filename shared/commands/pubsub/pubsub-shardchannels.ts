/** PUBSUB SHARDCHANNELS: shard channels with subscribers. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { subcommandSyntax } from '../../command/help.ts'
import { replyChannels } from './reply-channels.ts'

export const pubsubShardchannels = command<CommandContext>({
  name: 'SHARDCHANNELS',
  group: 'pubsub',
  since: '7.0.0',
  arity: -2,
  summary: 'Lists the shard channels that have a subscriber, optionally filtered by a glob pattern.',
  complexity: 'O(N) for N shard channels with subscribers.',
  syntax: '[pattern]',
  flags: ['pubsub', 'loading', 'stale'],
  route: 'shards:concat',
  run(ctx, args) {
    if (args.argc > 3) ctx.reply.error(subcommandSyntax(args, 'PUBSUB'))
    else replyChannels(ctx, ctx.pubsub.shardChannelNames().keys(), args.argc === 3 ? args.view(2) : null)
  },
})
