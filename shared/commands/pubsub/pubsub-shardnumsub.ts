/** PUBSUB SHARDNUMSUB: the number of subscribers of each named shard channel. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const pubsubShardnumsub = command<CommandContext>({
  name: 'SHARDNUMSUB',
  group: 'pubsub',
  since: '7.0.0',
  arity: -2,
  summary: "Counts each shard channel's subscribers.",
  complexity: 'O(N) for N shard channels given.',
  syntax: '[shardchannel...]',
  flags: ['pubsub', 'loading', 'stale'],
  route: 'shards:sum',
  run({ reply, pubsub }, args) {
    reply.array((args.argc - 2) * 2)
    for (let i = 2; i < args.argc; i++) {
      const name = args.text(i)
      reply.bulkText(name)
      reply.integer(pubsub.shardNumsub(name))
    }
  },
})
