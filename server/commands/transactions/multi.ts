/** MULTI: queues the following commands until EXEC. */

import { clientState } from '../../../shared/client/client.ts'
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'

export const multi = command<ServerContext>({
  name: 'MULTI',
  group: 'transactions',
  since: '1.2.0',
  arity: 1,
  summary: 'Begins a transaction: further requests are queued until EXEC.',
  complexity: 'O(1)',
  flags: ['noscript', 'loading', 'stale', 'fast', 'allow_busy'],
  route: 'transaction',
  run({ client, reply }) {
    if (client.has(clientState.multi)) {
      reply.error('ERR MULTI calls can not be nested')
      return
    }
    client.set(clientState.multi)
    client.queue = []
    reply.ok()
  },
})
