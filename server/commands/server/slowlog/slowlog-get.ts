/** SLOWLOG GET: the newest entries, ten by default. */
import { command } from '../../../../shared/command/command.ts'
import { subcommandSyntax } from '../../../../shared/command/help.ts'
import type { ServerContext } from '../../../engine/context.ts'
import { replyCalls } from '../commandlog/reply-calls.ts'

export const slowlogGet = command<ServerContext>({
  name: 'GET',
  group: 'server',
  since: '2.2.12',
  arity: -2,
  summary: 'Lists the newest slow requests: 10 by default, all for -1.',
  complexity: 'O(N) for N entries listed.',
  syntax: '[count:integer]',
  details: [
    "An entry: ID, Unix time, microseconds taken, the request, the client's address, its name.",
    'COSTLY after the count: the requests that were slow by their own work, with its microseconds.',
  ],
  flags: ['admin', 'loading', 'stale'],
  route: 'shards:concat',
  tips: ['request_policy:all_nodes', 'nondeterministic_output'],
  history: [['4.0.0', "Entries tell the client's address and name."]],
  run({ reply, server }, args) {
    const isCostly = args.argc === 4 && args.is(3, 'COSTLY')
    if (args.argc > 3 && !isCostly) {
      reply.error(subcommandSyntax(args, 'SLOWLOG'))
      return
    }
    const count = args.argc >= 3 ? args.integer(2) : USUAL
    if (!(count >= -1)) {
      reply.error('ERR count should be greater than or equal to -1')
      return
    }
    const { costly, entries } = server.callLogs.slow
    replyCalls(reply, isCostly ? costly : entries, count)
  },
})

const USUAL = 10
