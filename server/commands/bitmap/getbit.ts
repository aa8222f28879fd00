import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { type } from '../../values/type-numbers.ts'
import { readBitOffset } from './bit-offset.ts'

export const getbit = command<ServerContext>({
  name: 'GETBIT',
  group: 'bitmap',
  since: '2.2.0',
  arity: 3,
  summary: 'Reads one bit of a string; 0 beyond its end.',
  complexity: 'O(1)',
  syntax: 'key offset:integer',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const offset = readBitOffset(ctx, args, 2)
    if (offset < 0) return
    const ref = ctx.read(args, 1, type.string)
    if (ref === -1) return
    const { valueBytes, valueAt, valueLength } = ctx.db.records
    const byte = Math.floor(offset / 8)
    const inside = ref !== 0 && byte < valueLength
    ctx.reply.integer(inside ? (valueBytes[valueAt + byte]! >>> (7 - (offset % 8))) & 1 : 0)
  },
})
