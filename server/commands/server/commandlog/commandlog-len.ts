import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { callLogArgument, LOG_TYPES } from './call-log-argument.ts'

export const commandlogLen = command<ServerContext>({
  name: 'LEN',
  group: 'server',
  since: '8.1.0',
  arity: 3,
  summary: 'Counts the entries of one log.',
  complexity: 'O(1)',
  syntax: LOG_TYPES,
  flags: ['admin', 'loading', 'stale'],
  route: 'shards:sum',
  tips: ['request_policy:all_nodes', 'response_policy:agg_sum', 'nondeterministic_output'],
  run(ctx, args) {
    const log = callLogArgument(ctx, args, 2)
    if (log !== null) ctx.reply.integer(log.entries.length)
  },
})
