import { oneKey } from '../../../shared/command/command.ts'
import { shapeOf } from '../../values/top-k/layout.ts'
import { heapOf, topKCommand } from './sketch.ts'

export const topkInfo = topKCommand({
  name: 'TOPK.INFO',
  arity: 2,
  summary: 'Gives the settings of a Top-K sketch.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const { decay, ...sizes } = shapeOf(heapOf(ctx, args, ctx.db.read(args, 1)).blocks)
    reply.map(4)
    for (const [name, size] of Object.entries(sizes)) {
      reply.status(name)
      reply.integer(size)
    }
    reply.status('decay')
    reply.double(decay)
  },
})
