import { oneKey } from '../../../shared/command/command.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, checkIndexes, finishRemoval, parsePosition, writeArray } from './open-array.ts'

const start = new Position()
const end = new Position()

export const ardelrange = arrayCommand({
  name: 'ARDELRANGE',
  arity: -4,
  summary: 'Removes the elements in some ranges of indexes, both ends included, and counts them.',
  complexity: 'O(R+N) for R ranges with N elements, however wide they are.',
  syntax: 'key range=(start:integer end:integer)...',
  flags: ['write'],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    if (args.argc % 2 !== 0) return ctx.reply.error(wrongArity('ardelrange'))
    if (!checkIndexes(ctx, args, 1)) return
    const arrays = writeArray(ctx, args)
    if (arrays === undefined) return
    if (arrays === null) return ctx.reply.integer(0)
    const before = arrays.count
    for (let i = 2; i < args.argc; i += 2) {
      parsePosition(args, i, start)
      parsePosition(args, i + 1, end)
      if (start.minus(end) <= 0) arrays.remove(start, end)
      else arrays.remove(end, start)
    }
    finishRemoval(ctx, args, 'ardelrange', before)
  },
})
