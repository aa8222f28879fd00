/** CLIENT CAPA from Valkey 8: what the client's program supports. Unknown words are ignored. */
import { clientState } from '../../client/client.ts'
import { command } from '../../command/command.ts'
import type { CommandContext } from '../../command/context.ts'

export const clientCapa = command<CommandContext>({
  name: 'CAPA',
  group: 'connection',
  since: '8.0.0',
  arity: -3,
  summary: 'Announces what this client can handle.',
  complexity: 'O(N) for N words.',
  syntax: 'capability...',
  details: [
    'REDIRECT: it goes to the primary when a replica says so.',
    'DATABASES: in a cluster, it looks for a database other than 0 in the slot of its number.',
    'Other words are ignored.',
  ],
  flags: ['noscript', 'loading', 'stale', 'fast'],
  route: 'setting',
  run({ client, reply }, args) {
    for (let i = 2; i < args.argc; i++) {
      if (args.is(i, 'REDIRECT')) client.set(clientState.redirects)
      else if (args.is(i, 'DATABASES')) client.set(clientState.knowsDatabases)
    }
    reply.ok()
  },
})
