import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, checkIndexes, finishRemoval, parsePosition, writeArray } from './open-array.ts'

const position = new Position()

export const ardel = arrayCommand({
  name: 'ARDEL',
  arity: -3,
  summary: 'Removes the elements at some indexes and counts them; the key goes with its last element.',
  complexity: 'O(N) for N indexes.',
  syntax: 'key index:integer...',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'delete'),
  run(ctx, args) {
    if (!checkIndexes(ctx, args, 1)) return
    const arrays = writeArray(ctx, args)
    if (arrays === undefined) return
    if (arrays === null) return ctx.reply.integer(0)
    const before = arrays.count
    for (let i = 2; i < args.argc; i++) {
      parsePosition(args, i, position)
      arrays.remove(position, position)
    }
    finishRemoval(ctx, args, 'ardel', before)
  },
})
