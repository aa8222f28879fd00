import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, readArray, replyPosition } from './open-array.ts'

const position = new Position()

export const arnext = arrayCommand({
  name: 'ARNEXT',
  arity: 2,
  summary: 'Tells where ARINSERT would write; null when no index is left.',
  complexity: 'O(1).',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const arrays = readArray(ctx, args)
    if (arrays === undefined) return
    if (arrays === null) ctx.reply.integer(0)
    else if (arrays.readNext(position).isIndex) replyPosition(ctx.reply, position)
    else ctx.reply.null()
  },
})
