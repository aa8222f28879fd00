import { command } from '../../../../shared/command/command.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { readAtLeast } from '../../long-argument.ts'
import { callLogArgument, LOG_TYPES } from './call-log-argument.ts'
import { replyCalls } from './reply-calls.ts'

export const commandlogGet = command<ServerContext>({
  name: 'GET',
  group: 'server',
  since: '8.1.0',
  arity: 4,
  summary: 'Lists the newest entries of one log; a count of -1 means all.',
  complexity: 'O(N) for N entries listed.',
  syntax: `count:integer ${LOG_TYPES}`,
  details: ["An entry: ID, Unix time, microseconds or bytes, the request, the client's address, its name."],
  flags: ['admin', 'loading', 'stale'],
  route: 'shards:concat',
  tips: ['request_policy:all_nodes', 'nondeterministic_output'],
  run(ctx, args) {
    const count = readAtLeast(ctx, args, 2, -1, 'ERR count should be greater than or equal to -1')
    if (Number.isNaN(count)) return
    const log = callLogArgument(ctx, args, 3)
    if (log !== null) replyCalls(ctx.reply, log.entries, count)
  },
})
