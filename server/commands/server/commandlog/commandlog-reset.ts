/** COMMANDLOG RESET: deletes the entries of a log; their numbering continues. */
import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { callLogArgument, LOG_TYPES } from './call-log-argument.ts'

export const commandlogReset = command<ServerContext>({
  name: 'RESET',
  group: 'server',
  since: '8.1.0',
  arity: 3,
  summary: 'Empties one log.',
  complexity: 'O(1)',
  syntax: LOG_TYPES,
  flags: ['admin', 'loading', 'stale'],
  route: 'shards:same',
  tips: ['request_policy:all_nodes', 'response_policy:all_succeeded'],
  run(ctx, args) {
    const log = callLogArgument(ctx, args, 2)
    if (log === null) return
    log.reset()
    ctx.reply.ok()
  },
})
