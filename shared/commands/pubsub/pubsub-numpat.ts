/** PUBSUB NUMPAT: the number of different patterns with subscribers. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const pubsubNumpat = command<CommandContext>({
  name: 'NUMPAT',
  group: 'pubsub',
  since: '2.8.0',
  arity: 2,
  summary: 'Counts the different patterns that have a subscriber.',
  complexity: 'O(1)',
  flags: ['pubsub', 'loading', 'stale'],
  route: 'first',
  run({ host, reply, pubsub }) {
    reply.integer((host.remoteAudience?.() ?? pubsub).numpat())
  },
})
