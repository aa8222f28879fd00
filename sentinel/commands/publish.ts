/**
 * PUBLISH of a sentinel: accepts only hellos of other sentinels, which are passed to the core and to no
 * subscriber.
 */
import { command } from '../../shared/command/command.ts'
import { isHelloChannel, refusesHello } from '../../shared/commands/pubsub/hello-channel.ts'
import type { SentinelContext } from '../engine/context.ts'
import { isStranger } from '../engine/strangers.ts'

export const publish = command<SentinelContext>({
  name: 'PUBLISH',
  group: 'pubsub',
  since: '2.0.0',
  arity: 3,
  summary: 'Takes a hello from another sentinel. Any other channel is refused.',
  complexity: 'O(N) for N known sentinels.',
  syntax: 'channel message',
  flags: ['pubsub', 'loading', 'stale', 'fast', 'sentinel', 'may_replicate'],
  run(ctx, args) {
    const { reply, sentinel, host, client } = ctx
    if (!isHelloChannel(args, 1)) {
      reply.error('ERR Only HELLO messages are accepted by Sentinel instances.')
      return
    }
    if (refusesHello(ctx)) return
    reply.integer(1)
    const anonymous = host.users.get(client.user)?.noPassword ?? true
    const ofStranger = isStranger(ctx, client)
    sentinel.deliver({ type: 'hello', link: null, text: args.text(2), anonymous, ofStranger })
  },
})
