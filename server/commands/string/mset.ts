import { command, manyKeys } from '../../../shared/command/command.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { prefetchKeys } from '../../keyspace/table/prefetch.ts'
import { setPairs } from './set-pairs.ts'

export const mset = command<ServerContext>({
  name: 'MSET',
  group: 'string',
  since: '1.0.1',
  arity: -3,
  summary: 'Stores several strings in one step.',
  complexity: 'O(N) for N keys.',
  syntax: 'key-value=(key value)...',
  flags: ['write', 'denyoom'],
  route: 'split-atomic:same',
  tips: ['request_policy:multi_shard', 'response_policy:all_succeeded'],
  keys: manyKeys(1, 2, 'OW', 'update'),
  run(ctx, args) {
    if (args.argc % 2 === 0) return ctx.reply.error(wrongArity('mset'))
    prefetchKeys(ctx.db.table, args, 1, 2)
    setPairs(ctx, args)
    ctx.reply.ok()
  },
})
