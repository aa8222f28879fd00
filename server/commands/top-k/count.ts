import { oneKey } from '../../../shared/command/command.ts'
import { countOf } from '../../values/top-k/top-k.ts'
import { heapOf, topKCommand } from './sketch.ts'

export const topkCount = topKCommand({
  name: 'TOPK.COUNT',
  arity: -3,
  summary: 'Estimates the counts of items in a Top-K sketch; they may be much too low.',
  complexity: 'O(N*(D+K)) for N items, a depth of D and a list of K.',
  syntax: 'key item...',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const sketch = heapOf(ctx, args, ctx.db.read(args, 1))
    ctx.reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++)
      ctx.reply.integer(countOf(sketch, args.buf, args.off[i]!, args.len[i]!))
  },
})
