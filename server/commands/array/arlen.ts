import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, readArray, replyPosition } from './open-array.ts'

const position = new Position()

export const arlen = arrayCommand({
  name: 'ARLEN',
  arity: 2,
  summary: 'Tells the highest index of an array plus one.',
  complexity: 'O(1).',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const arrays = readArray(ctx, args)
    if (arrays === undefined) return
    if (arrays === null) ctx.reply.integer(0)
    else replyPosition(ctx.reply, arrays.readLength(position))
  },
})
