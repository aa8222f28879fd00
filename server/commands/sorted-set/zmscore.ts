import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'

export const zmscore = command<ServerContext>({
  name: 'ZMSCORE',
  group: 'sorted-set',
  since: '6.2.0',
  arity: -3,
  summary: 'Reads the scores of several members; null for each that is missing.',
  complexity: 'O(N) for N members given.',
  syntax: 'key member...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const ref = ctx.read(args, 1, type.zset)
    if (ref === -1) return
    const { zsets } = ctx.values
    if (ref !== 0) zsets.open(ctx.db)
    reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++) {
      if (ref !== 0 && zsets.find(args.buf, args.off[i]!, args.len[i]!)) reply.double(zsets.score)
      else reply.null()
    }
  },
})
