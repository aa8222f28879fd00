import { oneKey } from '../../../shared/command/command.ts'
import { errors, wrongArity } from '../../../shared/resp/errors.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, readArray, readIndex, readLimit } from './open-array.ts'
import { IndexedElements, replyList } from './range-replies.ts'

export const arscan = arrayCommand({
  name: 'ARSCAN',
  arity: -4,
  summary:
    'Reads the elements from one index to another with their indexes, in either direction, without gaps.',
  complexity: 'O(N) for N elements, however wide the range is.',
  syntax: 'key start:integer end:integer [LIMIT limit:integer]',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const from = new Position()
    const to = new Position()
    if (!readIndex(ctx, args, 2, from) || !readIndex(ctx, args, 3, to)) return
    if (args.argc !== 4 && args.argc !== 6) return reply.error(wrongArity('arscan'))
    if (args.argc === 6 && !args.is(4, 'LIMIT')) return reply.error(errors.syntax)
    const limit = args.argc === 6 ? readLimit(ctx, args, 5) : Infinity
    if (Number.isNaN(limit)) return
    const arrays = readArray(ctx, args)
    if (arrays === undefined) return
    const count = arrays?.cursor.open(from, to).count(limit) ?? 0
    if (count === 0) reply.array(0)
    else replyList(ctx, count, new IndexedElements(from, to, count))
  },
})
