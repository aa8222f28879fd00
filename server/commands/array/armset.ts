import { oneKey } from '../../../shared/command/command.ts'
import { wrongArity } from '../../../shared/resp/errors.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, changed, checkIndexes, parsePosition, writeOrCreateArray } from './open-array.ts'

const position = new Position()

export const armset = arrayCommand({
  name: 'ARMSET',
  arity: -4,
  summary: 'Stores each value at its own index, and counts the gaps that were filled.',
  complexity: 'O(N) for N values.',
  syntax: 'key data=(index:integer value)...',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    if (args.argc % 2 !== 0) return ctx.reply.error(wrongArity('armset'))
    if (!checkIndexes(ctx, args, 2)) return
    const arrays = writeOrCreateArray(ctx, args)
    if (arrays === undefined) return
    const before = arrays.count
    for (let i = 2; i < args.argc; i += 2) {
      parsePosition(args, i, position)
      arrays.set(position, args.buf, args.off[i + 1]!, args.len[i + 1]!)
    }
    changed(ctx, args, 'armset', args.argc / 2 - 1)
    ctx.reply.integer(arrays.count - before)
  },
})
