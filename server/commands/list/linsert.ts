import { command, oneKey } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'

export const linsert = command<ServerContext>({
  name: 'LINSERT',
  group: 'list',
  since: '2.2.0',
  arity: 5,
  summary: 'Puts an element next to the first one that equals the pivot.',
  complexity: 'O(N) for N elements before the pivot.',
  syntax: 'key where=(BEFORE|AFTER) pivot element',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    const { reply } = ctx
    const after = args.is(2, 'AFTER')
    if (!after && !args.is(2, 'BEFORE')) return reply.error(errors.syntax)
    const ref = ctx.write(args, 1, type.list)
    if (ref === -1) return
    if (ref === 0) return reply.integer(0)
    const { lists } = ctx.values
    const { buf, off, len } = args
    lists.open(ctx.db)
    // As in Redis, this happens before looking for the pivot.
    lists.prepare(len[4]!, 1)
    lists.aim(buf, off[3]!, len[3]!)
    let found = lists.seek(0)
    while (found && !lists.matches()) found = lists.next()
    if (!found) return reply.integer(-1)
    lists.insert(after, buf, off[4]!, len[4]!)
    reply.integer(lists.length())
    ctx.changed(args, 1, 'l', 'linsert')
    ctx.db.grew()
  },
})
