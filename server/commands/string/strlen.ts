import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'

export const strlen = command<ServerContext>({
  name: 'STRLEN',
  group: 'string',
  since: '2.2.0',
  arity: 2,
  summary: 'Counts the bytes of a string.',
  complexity: 'O(1)',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO'),
  run(ctx, args) {
    const ref = ctx.read(args, 1, type.string)
    if (ref !== -1) ctx.reply.integer(ref === 0 ? 0 : ctx.db.records.valueLength)
  },
})
