import { command, oneKey } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { readLong } from '../long-argument.ts'

export const lset = command<ServerContext>({
  name: 'LSET',
  group: 'list',
  since: '1.0.0',
  arity: 4,
  summary: 'Replaces the list element at a position.',
  complexity: 'O(N) for a position N elements from the nearer end.',
  syntax: 'key index:integer element',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const ref = ctx.write(args, 1, type.list)
    if (ref === -1) return
    const { reply } = ctx
    if (ref === 0) return reply.error(errors.noSuchKey)
    let index = readLong(ctx, args, 2)
    if (Number.isNaN(index)) return
    const { lists } = ctx.values
    const length = args.len[3]!
    lists.open(ctx.db)
    if (index < 0) index += lists.length()
    ctx.brief = lists.isNear(index)
    // As in Redis, this happens before checking the index.
    lists.prepare(length, 1)
    if (!lists.seek(index)) return reply.error(errors.indexOutOfRange)
    lists.replace(args.buf, args.off[3]!, length)
    lists.compact(true)
    reply.ok()
    ctx.changed(args, 1, 'l', 'lset')
  },
})
