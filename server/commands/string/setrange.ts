/** SETRANGE: overwrites part of a string; a gap before it is filled with zeros. */

import { command, oneKey } from '../../../shared/command/command.ts'
import { errors } from '../../../shared/resp/errors.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { demandLength, tooLong } from './length-limit.ts'

export const setrange = command<ServerContext>({
  name: 'SETRANGE',
  group: 'string',
  since: '2.2.0',
  arity: 4,
  summary: 'Writes bytes into a string at a position, filling any gap with zeros.',
  complexity: 'O(N) for N bytes written or filled, plus a copy when the string outgrows its block.',
  syntax: 'key offset:integer value',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const offset = args.int64(2)
    if (offset === null) return ctx.reply.error(errors.notInteger)
    if (offset < 0n) return ctx.reply.error(errors.offsetOutOfRange)
    const ref = ctx.write(args, 1, type.string)
    if (ref === -1) return
    const { db, reply } = ctx
    const { records } = db
    const before = ref === 0 ? 0 : records.valueLength
    const length = args.len[3]!
    if (length === 0) return reply.integer(before)
    const at = Number(offset)
    if (tooLong(ctx, at, length)) return
    if (at + length > before) demandLength(ctx, at + length)
    if (ref === 0) db.create(type.string, at + length, -1)
    db.resize(Math.max(before, at + length))
    const { valueBytes, valueAt } = records
    if (at > before) valueBytes.fill(0, valueAt + before, valueAt + at)
    valueBytes.set(args.view(3), valueAt + at)
    ctx.changed(args, 1, '$', 'setrange')
    reply.integer(records.valueLength)
  },
})
