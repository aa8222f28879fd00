import { oneKey } from '../../../shared/command/command.ts'
import { errors, wrongArity } from '../../../shared/resp/errors.ts'
import { Position } from '../../values/array/position.ts'
import { newestSpans } from '../../values/array/ring.ts'
import { readLong } from '../long-argument.ts'
import { arrayCommand, readArray } from './open-array.ts'
import { AllPositions, POSITIONS_MAX, replyList, TOO_MANY_POSITIONS } from './range-replies.ts'

export const arlastitems = arrayCommand({
  name: 'ARLASTITEMS',
  arity: -3,
  summary: 'Reads the positions that ARINSERT or ARRING wrote last, oldest first unless REV.',
  complexity: 'O(N) for N positions.',
  syntax: 'key count:integer [REV]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const wanted = readLong(ctx, args, 2, 'ERR invalid COUNT')
    if (Number.isNaN(wanted)) return
    if (wanted <= 0) return reply.array(0)
    if (args.argc > 4) return reply.error(wrongArity('arlastitems'))
    const isReversed = args.argc === 4
    if (isReversed && !args.is(3, 'REV')) return reply.error(errors.syntax)
    const arrays = readArray(ctx, args)
    if (arrays === undefined) return
    if (arrays === null) return reply.array(0)
    const count = Math.min(wanted, arrays.readLength(new Position()).minus(new Position()))
    if (count > Math.max(POSITIONS_MAX, arrays.count)) return reply.error(TOO_MANY_POSITIONS)
    replyList(ctx, count, new AllPositions(newestSpans(arrays, count), isReversed ? -1 : 1))
  },
})
