/** MONITOR: sends the connection every request of other clients, except administrative ones. */

import { clientState } from '../../../shared/client/client.ts'
import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'

export const monitor = command<ServerContext>({
  name: 'MONITOR',
  group: 'server',
  since: '1.0.0',
  arity: 1,
  summary: 'Shows this connection every request that others send, except administrative ones.',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  route: 'node',
  run({ client, inTransaction, reply, server }) {
    if (inTransaction) {
      reply.error("ERR MONITOR isn't allowed for DENY BLOCKING client")
      return
    }
    if (client.has(clientState.replica | clientState.monitor)) return
    client.set(clientState.monitor)
    server.monitors.add(client)
    reply.ok()
  },
})
