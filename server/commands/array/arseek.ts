import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, changed, INVALID_INDEX, parsePosition, writeArray } from './open-array.ts'

const position = new Position()

export const arseek = arrayCommand({
  name: 'ARSEEK',
  arity: 3,
  summary: 'Sets where ARINSERT and ARRING write next; 0 if there is no such array.',
  complexity: 'O(1).',
  syntax: 'key index:integer',
  flags: ['write', 'fast'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    if (!parsePosition(args, 2, position)) return ctx.reply.error(INVALID_INDEX)
    const arrays = writeArray(ctx, args)
    if (arrays === undefined) return
    if (arrays === null) return ctx.reply.integer(0)
    arrays.setNext(position)
    changed(ctx, args, 'arseek', 1)
    ctx.reply.integer(1)
  },
})
