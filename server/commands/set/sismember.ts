import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { openVisible } from './open-set.ts'

export const sismember = command<ServerContext>({
  name: 'SISMEMBER',
  group: 'set',
  since: '1.0.0',
  arity: 3,
  summary: 'Tells whether a set has a member.',
  complexity: 'O(1)',
  syntax: 'key member',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO'),
  run(ctx, args) {
    const ref = ctx.read(args, 1, type.set)
    if (ref === -1) return
    if (ref === 0) return ctx.reply.integer(0)
    const { sets } = ctx.values
    openVisible(ctx, sets)
    ctx.reply.integer(sets.contains(args.buf, args.off[2]!, args.len[2]!) ? 1 : 0)
  },
})
