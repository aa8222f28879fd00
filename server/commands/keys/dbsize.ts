import { command } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { readOwnSlots } from './keys.ts'

export const dbsize = command<ServerContext>({
  name: 'DBSIZE',
  group: 'server',
  since: '1.0.0',
  arity: 1,
  summary: 'Counts the keys of this database.',
  complexity: 'O(1)',
  flags: ['readonly', 'fast'],
  route: 'slots:sum',
  categories: ['@keyspace'],
  tips: ['request_policy:all_shards', 'response_policy:agg_sum'],
  run(ctx) {
    readOwnSlots(ctx, () => ctx.reply.integer(ctx.db.table.shown))
  },
})
