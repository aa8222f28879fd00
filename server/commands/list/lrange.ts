import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { readLong } from '../long-argument.ts'
import { LargeElements } from './large-elements.ts'

export const lrange = command<ServerContext>({
  name: 'LRANGE',
  group: 'list',
  since: '1.0.0',
  arity: 4,
  summary: 'Reads the list elements from one position to another, both included.',
  complexity: 'O(D+N) for N elements that begin D from the nearer end.',
  syntax: 'key start:integer stop:integer',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    let start = readLong(ctx, args, 2)
    if (Number.isNaN(start)) return
    let stop = readLong(ctx, args, 3)
    if (Number.isNaN(stop)) return
    const ref = ctx.read(args, 1, type.list)
    if (ref === -1) return
    const { reply } = ctx
    if (ref === 0) return reply.array(0)
    const { lists } = ctx.values
    lists.open(ctx.db)
    const length = lists.length()
    if (start < 0) start = Math.max(0, start + length)
    if (stop < 0) stop += length
    ctx.brief = lists.isNear(start)
    const count = Math.max(0, Math.min(stop, length - 1) - start + 1)
    reply.array(count)
    if (ctx.mayReplyInPieces(count, length))
      ctx.replyInPieces(new LargeElements(lists.positionOf(start), count))
    else lists.replyRange(reply, start, count)
  },
})
