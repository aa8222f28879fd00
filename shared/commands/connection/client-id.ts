/** CLIENT ID: IDs only increase and are never reused. */
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const clientId = command<CommandContext>({
  name: 'ID',
  group: 'connection',
  since: '5.0.0',
  arity: 2,
  summary: "Tells this connection's number, which the process never gives out again.",
  complexity: 'O(1)',
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  run({ client, reply }) {
    reply.integer(client.id)
  },
})
