import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, readArray, readIndex, replyElement } from './open-array.ts'

const position = new Position()

export const arget = arrayCommand({
  name: 'ARGET',
  arity: 3,
  summary: 'Reads the element at an index; null in a gap.',
  complexity: 'O(1) in an array without wide gaps, else O(log N).',
  syntax: 'key index:integer',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const arrays = readArray(ctx, args)
    if (arrays === undefined || !readIndex(ctx, args, 2, position)) return
    replyElement(ctx.reply, arrays?.get(position) ?? null)
  },
})
