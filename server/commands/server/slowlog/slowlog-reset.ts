/** SLOWLOG RESET: deletes all entries; their numbering continues. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const slowlogReset = command<ServerContext>({
  name: 'RESET',
  group: 'server',
  since: '2.2.12',
  arity: 2,
  summary: 'Forgets the slow requests recorded so far.',
  complexity: 'O(1)',
  flags: ['admin', 'loading', 'stale'],
  route: 'shards:same',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run({ reply, server }) {
    server.callLogs.slow.reset()
    reply.ok()
  },
})
