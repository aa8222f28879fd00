/** PUBSUB CHANNELS: channels with subscribers, without patterns. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { subcommandSyntax } from '../../command/help.ts'
import { HELLO_CHANNEL } from '../../replication/hello.ts'
import { replyChannels } from './reply-channels.ts'

export const pubsubChannels = command<CommandContext>({
  name: 'CHANNELS',
  group: 'pubsub',
  since: '2.8.0',
  arity: -2,
  summary: 'Lists the channels that have a subscriber, optionally filtered by a glob pattern.',
  complexity: 'O(N) for N channels with subscribers.',
  syntax: '[pattern]',
  flags: ['pubsub', 'loading', 'stale'],
  route: 'first',
  run(ctx, args) {
    if (args.argc > 3) return ctx.reply.error(subcommandSyntax(args, 'PUBSUB'))
    const isShown = (name: string): boolean => ctx.client.link === null || name !== HELLO_CHANNEL
    const audience = ctx.host.remoteAudience?.() ?? ctx.pubsub
    replyChannels(ctx, audience.channelNames().keys().filter(isShown), args.argc === 3 ? args.view(2) : null)
  },
})
