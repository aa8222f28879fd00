/** LATENCY CLIENTS, which Redis lacks: what the clients have cost (`observability/usage.ts`). */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const latencyClients = command<ServerContext>({
  name: 'CLIENTS',
  group: 'server',
  since: '7.2.4',
  arity: 2,
  summary: 'Lists rows of user, name, host, microseconds, calls, bytes in and bytes out.',
  complexity: 'O(N) for N connections.',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  tips: ['nondeterministic_output'],
  run({ now, reply, server: { clients, usage } }) {
    for (const client of clients.byId.values()) usage.bill(client, now)
    reply.array(usage.clients.size)
    for (const { user, name, host, counts } of usage.clients.values()) {
      reply.array(3 + counts.length)
      for (const text of [user, name, host]) reply.bulkText(text)
      for (const count of counts) reply.integer(Math.round(count))
    }
  },
})
