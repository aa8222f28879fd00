import { command, manyKeys } from '../../../shared/command/command.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { prefetchKeys } from '../../keyspace/table/prefetch.ts'
import { setPairs } from './set-pairs.ts'

export const msetnx = command<ServerContext>({
  name: 'MSETNX',
  group: 'string',
  since: '1.0.1',
  arity: -3,
  summary: 'Stores several strings in one step, or nothing if any of the keys is taken.',
  complexity: 'O(N) for N keys.',
  syntax: 'key-value=(key value)...',
  flags: ['write', 'denyoom'],
  keys: manyKeys(1, 2, 'OW', 'insert'),
  run(ctx, args) {
    if (args.argc % 2 === 0) return ctx.reply.error(wrongArity('msetnx'))
    prefetchKeys(ctx.db.table, args, 1, 2)
    for (let i = 1; i < args.argc; i += 2) {
      if (ctx.db.write(args, i) !== 0) return ctx.reply.integer(0)
    }
    setPairs(ctx, args)
    ctx.reply.integer(1)
  },
})
