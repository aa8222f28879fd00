import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { BRIEF_BYTES } from '../brief.ts'
import { readBitOffset } from './bit-offset.ts'
import { growString } from './bit-string.ts'

export const setbit = command<ServerContext>({
  name: 'SETBIT',
  group: 'bitmap',
  since: '2.2.0',
  arity: 4,
  summary: 'Writes one bit of a string, growing it as needed, and answers with the old bit.',
  complexity: 'O(1), plus the bytes by which the string grows.',
  syntax: 'key offset:integer value:integer',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'access', 'update'),
  run(ctx, args) {
    const { reply } = ctx
    const offset = readBitOffset(ctx, args, 2)
    if (offset < 0) return
    const bit = args.integer(3)
    if (bit !== 0 && bit !== 1) return reply.error('ERR bit is not an integer or out of range')
    const byte = Math.floor(offset / 8)
    const grown = growString(ctx, args, byte + 1)
    if (grown < 0) return
    ctx.brief = grown === 0 || byte < BRIEF_BYTES
    const { valueBytes, valueAt } = ctx.db.records
    const shift = 7 - (offset % 8)
    const at = valueAt + byte
    const old = (valueBytes[at]! >>> shift) & 1
    // As in Redis, a SETBIT that changes nothing sends no notification and is not logged.
    if (grown > 0 || old !== bit) {
      valueBytes[at] = (valueBytes[at]! & ~(1 << shift)) | (bit << shift)
      ctx.changed(args, 1, '$', 'setbit')
    }
    reply.integer(old)
  },
})
