/** ACL WHOAMI: the user of the connection. */
import { command } from '../../../command/command.ts'
import type { CommandContext } from '../../../command/context.ts'

export const aclWhoami = command<CommandContext>({
  name: 'WHOAMI',
  group: 'server',
  since: '6.0.0',
  arity: 2,
  summary: 'Tells which user this connection acts as.',
  complexity: 'O(1)',
  flags: ['noscript', 'loading', 'stale', 'sentinel'],
  route: 'any',
  run({ client, reply }) {
    reply.bulkText(client.user)
  },
})
