import { command, manyKeys } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { prefetchKeys } from '../../keyspace/table/prefetch.ts'

export const exists = command<ServerContext>({
  name: 'EXISTS',
  group: 'generic',
  since: '1.0.0',
  arity: -2,
  summary: 'Counts how many of the given keys are present.',
  complexity: 'O(N) for N keys.',
  syntax: 'key...',
  flags: ['readonly', 'fast'],
  route: 'split:sum',
  categories: ['@keyspace'],
  tips: ['request_policy:multi_shard', 'response_policy:agg_sum'],
  history: [['3.0.3', 'Takes several keys.']],
  keys: manyKeys(1, 1, 'RO'),
  run(ctx, args) {
    prefetchKeys(ctx.db.table, args, 1, 1)
    let count = 0
    for (let i = 1; i < args.argc; i++) if (ctx.db.look(args, i) !== 0) count++
    ctx.reply.integer(count)
  },
})
