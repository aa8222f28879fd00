import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { openVisible } from './open-set.ts'

export const smismember = command<ServerContext>({
  name: 'SMISMEMBER',
  group: 'set',
  since: '6.2.0',
  arity: -3,
  summary: 'Tells for each of several members whether a set has it.',
  complexity: 'O(N) for N members given.',
  syntax: 'key member...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const ref = ctx.read(args, 1, type.set)
    if (ref === -1) return
    const { sets } = ctx.values
    if (ref !== 0) openVisible(ctx, sets)
    ctx.reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++) {
      const member = ref !== 0 && sets.contains(args.buf, args.off[i]!, args.len[i]!)
      ctx.reply.integer(member ? 1 : 0)
    }
  },
})
