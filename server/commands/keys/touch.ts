import { command, manyKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { prefetchKeys } from '../../keyspace/table/prefetch.ts'

export const touch = command<ServerContext>({
  name: 'TOUCH',
  group: 'generic',
  since: '3.2.1',
  arity: -2,
  summary: 'Marks keys as just used, and counts those that exist.',
  complexity: 'O(N) for N keys.',
  syntax: 'key...',
  flags: ['readonly', 'fast'],
  route: 'split:sum',
  categories: ['@keyspace'],
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  keys: manyKeys(1, 1, 'RO'),
  run(ctx, args) {
    const { state } = ctx.server.keyspace
    const { noTouch } = state
    // CLIENT NO-TOUCH does not apply to this command, also when EXEC or a script calls it.
    state.noTouch = false
    prefetchKeys(ctx.db.table, args, 1, 1)
    let count = 0
    for (let i = 1; i < args.argc; i++) if (ctx.db.read(args, i) !== 0) count++
    state.noTouch = noTouch
    ctx.reply.integer(count)
  },
})
