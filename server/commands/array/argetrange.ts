import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, readArray, readIndex } from './open-array.ts'
import { AllPositions, POSITIONS_MAX, replyList, TOO_MANY_POSITIONS } from './range-replies.ts'

export const argetrange = arrayCommand({
  name: 'ARGETRANGE',
  arity: 4,
  summary: 'Reads each position from one index to another, in either direction, with a null for a gap.',
  complexity: 'O(N) for N positions.',
  syntax: 'key start:integer end:integer',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const from = new Position()
    const to = new Position()
    if (!readIndex(ctx, args, 2, from) || !readIndex(ctx, args, 3, to)) return
    const arrays = readArray(ctx, args)
    if (arrays === undefined) return
    const { reply } = ctx
    const distance = to.minus(from)
    const count = Math.abs(distance) + 1
    if (count > POSITIONS_MAX) return reply.error(TOO_MANY_POSITIONS)
    if (arrays === null) {
      reply.array(count)
      for (let i = 0; i < count; i++) reply.null()
      return
    }
    const span = { first: distance < 0 ? to : from, count }
    replyList(ctx, count, new AllPositions([span], distance < 0 ? -1 : 1))
  },
})
