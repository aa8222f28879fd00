/**
 * SUBSCRIBE: sends one confirmation per named channel, even for repeated ones; the number in it includes
 * patterns.
 */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { replySubscription } from './reply-subscription.ts'

export const subscribe = command<CommandContext>({
  name: 'SUBSCRIBE',
  group: 'pubsub',
  since: '2.0.0',
  arity: -2,
  summary: 'Makes this connection receive what is published on some channels.',
  complexity: 'O(N) for N channels given.',
  syntax: 'channel...',
  flags: ['pubsub', 'noscript', 'loading', 'stale', 'sentinel'],
  route: 'subscription',
  usesHeap: 'names',
  run(ctx, args) {
    const { client, pubsub } = ctx
    for (let i = 1; i < args.argc; i++) {
      const name = args.text(i)
      pubsub.subscribe(client, name)
      replySubscription(ctx, 'subscribe', name, client.subscriptions())
    }
  },
})
