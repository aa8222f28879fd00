import { command } from '../../../shared/command/command.ts'
import type { NodeContext } from '../../subsystems.ts'
import { flushWithIndexes, noteFlush, readFlushMode } from './flush.ts'

export const flushdb = command<NodeContext>({
  name: 'FLUSHDB',
  group: 'server',
  since: '1.0.0',
  arity: -1,
  summary: 'Empties this database at once.',
  complexity: 'O(N) for N keys, which are freed in the background with either option.',
  syntax: 'async=[ASYNC@4.0.0|SYNC@6.2.0]',
  flags: ['write'],
  route: 'slots:same',
  categories: ['@keyspace', '@dangerous'],
  tips: ['request_policy:all_shards', 'response_policy:all_succeeded'],
  history: [
    ['4.0.0', 'New option: `ASYNC`.'],
    ['6.2.0', 'New option: `SYNC`.'],
  ],
  run(ctx, args) {
    if (!readFlushMode(ctx, args)) return
    noteFlush(ctx, ctx.db.index, ctx.db.table.count)
    const empty = (): void => void (ctx.dirty += ctx.server.keyspace.empty(ctx.db) || 1)
    if (ctx.db.index === 0) return flushWithIndexes(ctx, args, empty)
    empty()
    ctx.reply.ok()
  },
})
