/** UNWATCH: forgets the watched keys. */

import { clientState } from '../../../shared/client/client.ts'
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'

export const unwatch = command<ServerContext>({
  name: 'UNWATCH',
  group: 'transactions',
  since: '2.2.0',
  arity: 1,
  summary: 'Undoes every WATCH of this connection.',
  complexity: 'O(N) for N watched keys.',
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  route: 'transaction',
  run({ client, reply, server }) {
    server.watches.drop(client)
    client.clear(clientState.dirtyCas)
    reply.ok()
  },
})
