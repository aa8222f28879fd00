import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'

export const zscore = command<ServerContext>({
  name: 'ZSCORE',
  group: 'sorted-set',
  since: '1.2.0',
  arity: 3,
  summary: "Reads one member's score; null if it is missing.",
  complexity: 'O(1)',
  syntax: 'key member',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const ref = ctx.read(args, 1, type.zset)
    if (ref === -1) return
    if (ref === 0) return reply.null()
    const { zsets } = ctx.values
    zsets.open(ctx.db)
    if (zsets.find(args.buf, args.off[2]!, args.len[2]!)) reply.double(zsets.score)
    else reply.null()
  },
})
