import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { findBit } from '../../values/string/find-bit.ts'
import { type } from '../../values/type-numbers.ts'
import { BRIEF_BYTES } from '../brief.ts'
import { readLong } from '../long-argument.ts'
import { bitsOfRange, readBitRange } from './bit-range.ts'

export const bitpos = command<ServerContext>({
  name: 'BITPOS',
  group: 'bitmap',
  since: '2.8.7',
  arity: -3,
  summary: 'Tells where the first 1 or the first 0 is, in a whole string or a range of it.',
  complexity: 'O(N) for N bytes searched.',
  syntax: 'key bit:integer index=[start:integer end_index=[end:integer index_unit=[BYTE|BIT]@7.0.0]]',
  flags: ['readonly'],
  history: [['7.0.0', 'The range can be given in bits.']],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const bit = readLong(ctx, args, 2)
    if (Number.isNaN(bit)) return
    if (bit !== 0 && bit !== 1) return reply.error('ERR The bit argument must be 1 or 0.')
    const ref = ctx.read(args, 1, type.string)
    if (ref === -1) return
    // A missing string counts as infinitely many zeros.
    if (ref === 0) return reply.integer(bit === 0 ? 0 : -1)
    const range = readBitRange(ctx, args, 3, true)
    if (range === null) return
    const { valueBytes, valueAt, valueLength } = ctx.db.records
    ctx.brief = valueLength < BRIEF_BYTES
    const { from, to } = bitsOfRange(range, valueLength)
    if (from >= to) return reply.integer(-1)
    const position = findBit(valueBytes, valueAt, bit, from, to)
    // Zeros follow the end of the string, unless the request has an end.
    const padded = position < 0 && bit === 0 && range.end === null
    reply.integer(padded ? to : position)
  },
})
