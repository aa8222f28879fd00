/**
 * PUBLISH of a server: to its own subscribers and, through the log, to those of its replicas. Departs from
 * Redis: a replica drops the hellos in its primary's stream, because the primary may have taken them from
 * anybody. Sentinels publish on every server.
 */
import { clientState } from '../../client/client.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'
import { isHelloChannel, refusesHello } from './hello-channel.ts'

export const publish = command<CommandContext>({
  name: 'PUBLISH',
  group: 'pubsub',
  since: '2.0.0',
  arity: 3,
  summary: "Sends a message to a channel's subscribers, and counts those on this server.",
  complexity: 'O(R+P) for R receivers and P patterns that anybody subscribes to.',
  syntax: 'channel message',
  flags: ['pubsub', 'loading', 'stale', 'fast', 'sentinel', 'may_replicate'],
  route: 'first',
  run(ctx, args) {
    const hello = isHelloChannel(args, 1)
    if (hello) ctx.pubsub.hellos++
    const dropped = hello && ctx.client.has(clientState.master)
    if (hello && !dropped && refusesHello(ctx)) return
    const kind = ctx.host.keepMessage?.(args, false) ?? 'plain'
    const receivers = dropped ? 0 : ctx.pubsub.publish(args.view(1), args.view(2), kind)
    ctx.reply.integer(ctx.host.remoteAudience?.()?.receivers(args.text(1)) ?? receivers)
    ctx.host.passMessage?.(args, false, kind)
  },
})
