/** SLOWLOG LEN. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'

export const slowlogLen = command<ServerContext>({
  name: 'LEN',
  group: 'server',
  since: '2.2.12',
  arity: 2,
  summary: 'Counts the slow requests on record.',
  complexity: 'O(1)',
  flags: ['admin', 'loading', 'stale'],
  route: 'shards:sum',
  tips: ['request_policy:all_nodes', 'response_policy:agg_sum', 'nondeterministic_output'],
  run({ reply, server }) {
    reply.integer(server.callLogs.slow.entries.length)
  },
})
