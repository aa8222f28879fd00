import { command, oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { countBits } from '../../values/string/count-bits.ts'
import { type } from '../../values/type-numbers.ts'
import { BRIEF_BYTES } from '../brief.ts'
import { bitsOfRange, readBitRange } from './bit-range.ts'

export const bitcount = command<ServerContext>({
  name: 'BITCOUNT',
  group: 'bitmap',
  since: '2.6.0',
  arity: -2,
  summary: 'Counts the bits that are 1, in a whole string or a range of it.',
  complexity: 'O(N) for N bytes in the range.',
  syntax: 'key range=[start:integer end-unit=[end:integer unit=[BYTE|BIT]@7.0.0]]',
  flags: ['readonly'],
  history: [
    ['7.0.0', 'The range can be given in bits.'],
    ['8.0.0', 'The end may be left out.'],
  ],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const ref = ctx.read(args, 1, type.string)
    if (ref === -1) return
    if (ref === 0) return reply.integer(0)
    const range = readBitRange(ctx, args, 2)
    if (range === null) return
    const { valueBytes, valueAt, valueLength } = ctx.db.records
    const { start, end } = range
    if (start < 0 && end !== null && end < 0 && start > end) return reply.integer(0)
    ctx.brief = valueLength < BRIEF_BYTES
    const { from, to } = bitsOfRange(range, valueLength)
    reply.integer(from < to ? countBitRange(valueBytes, valueAt, from, to) : 0)
  },
})

/** Number of set bits among bits `[from, to)` of the string that begins at `bytes[at]`. */
function countBitRange(bytes: Uint8Array, at: number, from: number, to: number): number {
  const first = at + Math.floor(from / 8)
  const end = at + Math.ceil(to / 8)
  let count = countBits(bytes, first, end)
  const before = bytes[first]! & ~(0xff >>> (from % 8))
  const after = bytes[end - 1]! & ((1 << ((8 - (to % 8)) % 8)) - 1)
  for (let rest = (before << 8) | after; rest !== 0; rest &= rest - 1) count--
  return count
}
