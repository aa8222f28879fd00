import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { readLong } from '../long-argument.ts'

export const lindex = command<ServerContext>({
  name: 'LINDEX',
  group: 'list',
  since: '1.0.0',
  arity: 3,
  summary: 'Reads the list element at a position; negative ones count from the tail.',
  complexity: 'O(N) for a position N elements from the nearer end.',
  syntax: 'key index:integer',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const ref = ctx.read(args, 1, type.list)
    if (ref === -1) return
    const { reply } = ctx
    if (ref === 0) return reply.null()
    let index = readLong(ctx, args, 2)
    if (Number.isNaN(index)) return
    const { lists } = ctx.values
    lists.open(ctx.db)
    if (index < 0) index += lists.length()
    ctx.brief = lists.isNear(index)
    if (lists.seek(index)) lists.reply(reply)
    else reply.null()
  },
})
