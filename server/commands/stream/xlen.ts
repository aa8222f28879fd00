import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'

export const xlen = command<ServerContext>({
  name: 'XLEN',
  group: 'stream',
  since: '5.0.0',
  arity: 2,
  summary: 'Counts the entries of a stream.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO'),
  run(ctx, args) {
    const ref = ctx.read(args, 1, type.stream)
    if (ref === -1) return
    if (ref === 0) return ctx.reply.integer(0)
    const { streams } = ctx.values
    streams.open(ctx.db)
    ctx.reply.integer(streams.length)
  },
})
