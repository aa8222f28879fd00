import { oneKey } from '../../../shared/command/command.ts'
import { BRIEF_COUNT } from '../brief.ts'
import { badArity } from '../sketch/arguments.ts'
import { Refusal } from '../sketch/sketch-command.ts'
import { heapOf, replyName, topKCommand } from './sketch.ts'

export const topkList = topKCommand({
  name: 'TOPK.LIST',
  arity: -2,
  summary: 'Gives the list of a Top-K sketch, the most frequent item first.',
  complexity: 'O(K log K) for a list of K.',
  syntax: 'key [WITHCOUNT]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    if (args.argc > 3) throw badArity(args)
    const withCounts = args.argc === 3
    if (withCounts && !'WITHCOUNT'.startsWith(args.keyword(2)))
      throw new Refusal('WITHCOUNT keyword expected')
    const sketch = heapOf(ctx, args, ctx.db.read(args, 1))
    const entries = sketch.ranked()
    ctx.brief = sketch.k < BRIEF_COUNT
    reply.array(withCounts ? 2 * entries.length : entries.length)
    for (const entry of entries) {
      replyName(reply, sketch.blocks, sketch.name(entry))
      if (withCounts) reply.integer(sketch.count(entry))
    }
  },
})
