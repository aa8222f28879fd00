/** CONFIG RESETSTAT: resets the counters that INFO reports. */
import { command } from '../../../../shared/command/command.ts'

import type { ServerContext } from '../../../engine/context.ts'

export const configResetstat = command<ServerContext>({
  name: 'RESETSTAT',
  group: 'server',
  since: '2.0.0',
  arity: 2,
  summary: 'Sets the counters of INFO back to zero.',
  complexity: 'O(N) for N known commands.',
  flags: ['admin', 'noscript', 'loading', 'stale'],
  route: 'shards:same',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run({ commands, reply, server }) {
    server.resetStats(commands)
    reply.ok()
  },
})
