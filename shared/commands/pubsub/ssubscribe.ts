/**
 * SSUBSCRIBE: like SUBSCRIBE, for shard channels, which are counted separately. Not allowed in a transaction.
 */
import { clientState } from '../../client/client.ts'
import { command, manyKeys } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { replySubscription } from './reply-subscription.ts'

export const ssubscribe = command<CommandContext>({
  name: 'SSUBSCRIBE',
  group: 'pubsub',
  since: '7.0.0',
  arity: -2,
  summary: 'Makes this connection receive what SPUBLISH sends to some shard channels.',
  complexity: 'O(N) for N shard channels given.',
  syntax: 'shardchannel...',
  flags: ['pubsub', 'noscript', 'loading', 'stale'],
  route: 'subscription',
  usesHeap: 'names',
  keys: manyKeys(1, 1, 'not_key'),
  run(ctx, args) {
    const { client, pubsub } = ctx
    if (client.has(clientState.multi)) {
      ctx.reply.error("ERR SSUBSCRIBE isn't allowed for a DENY BLOCKING client")
      return
    }
    for (let i = 1; i < args.argc; i++) {
      const name = args.text(i)
      pubsub.ssubscribe(client, name)
      replySubscription(ctx, 'ssubscribe', name, client.shardChannels!.size)
    }
  },
})
