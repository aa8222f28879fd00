import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, checkIndexes, parsePosition, readArray, replyElement } from './open-array.ts'

const position = new Position()

export const armget = arrayCommand({
  name: 'ARMGET',
  arity: -3,
  summary: 'Reads the elements at some indexes, with a null for a gap.',
  complexity: 'O(N) for N indexes.',
  syntax: 'key index:integer...',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const arrays = readArray(ctx, args)
    if (arrays === undefined || !checkIndexes(ctx, args, 1)) return
    ctx.reply.array(args.argc - 2)
    for (let i = 2; i < args.argc; i++) {
      parsePosition(args, i, position)
      replyElement(ctx.reply, arrays?.get(position) ?? null)
    }
  },
})
