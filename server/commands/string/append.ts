import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { demandLength, tooLong } from './length-limit.ts'

export const append = command<ServerContext>({
  name: 'APPEND',
  group: 'string',
  since: '2.0.0',
  arity: 3,
  summary: 'Adds bytes at the end of a string, and tells its new length.',
  complexity: 'O(N) for N bytes added, plus a copy when the string outgrows its block.',
  syntax: 'key value',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    const ref = ctx.write(args, 1, type.string)
    if (ref === -1) return
    const { db, reply } = ctx
    const { records } = db
    const length = args.len[2]!
    const before = ref === 0 ? 0 : records.valueLength
    if (ref === 0) db.set(args.buf, args.off[2]!, length, -1)
    else {
      if (tooLong(ctx, before, length)) return
      demandLength(ctx, before + length)
      db.resize(before + length)
      records.valueBytes.set(args.view(2), records.valueAt + before)
    }
    ctx.changed(args, 1, '$', 'append')
    reply.integer(before + length)
  },
})
