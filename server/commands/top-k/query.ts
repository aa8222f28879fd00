import { oneKey } from '../../../shared/command/command.ts'
import { isListed } from '../../values/top-k/top-k.ts'
import { heapOf, topKCommand } from './sketch.ts'

export const topkQuery = topKCommand({
  name: 'TOPK.QUERY',
  arity: -3,
  summary: 'Tells which of several items are on the list of a Top-K sketch.',
  complexity: 'O(N*K) for N items and a list of K.',
  syntax: 'key item...',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const sketch = heapOf(ctx, args, ctx.db.read(args, 1))
    ctx.reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++)
      ctx.reply.boolean(isListed(sketch, args.buf, args.off[i]!, args.len[i]!))
  },
})
