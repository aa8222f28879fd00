/** PUBSUB NUMSUB: the number of subscribers of each named channel, as a flat array in both protocols. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const pubsubNumsub = command<CommandContext>({
  name: 'NUMSUB',
  group: 'pubsub',
  since: '2.8.0',
  arity: -2,
  summary: "Counts each channel's subscribers, leaving out those by pattern.",
  complexity: 'O(N) for N channels given.',
  syntax: '[channel...]',
  flags: ['pubsub', 'loading', 'stale'],
  route: 'first',
  run({ host, reply, pubsub }, args) {
    const audience = host.remoteAudience?.() ?? pubsub
    reply.array((args.argc - 2) * 2)
    for (let i = 2; i < args.argc; i++) {
      const name = args.text(i)
      reply.bulkText(name)
      reply.integer(audience.numsub(name))
    }
  },
})
