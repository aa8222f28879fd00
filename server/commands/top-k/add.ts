import { oneKey } from '../../../shared/command/command.ts'
import { addAndReply, heapOf, topKCommand } from './sketch.ts'

export const topkAdd = topKCommand({
  name: 'TOPK.ADD',
  arity: -3,
  summary: 'Counts items in a Top-K sketch, and gives those that they push off its list.',
  complexity: 'O(N*(D+K)) for N items, a depth of D and a list of K.',
  syntax: 'key item...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    const sketch = heapOf(ctx, args, ctx.db.write(args, 1))
    ctx.reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++) addAndReply(ctx, sketch, args, i, 1)
    ctx.changedSilently(args, 1)
  },
})
