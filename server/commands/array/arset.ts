import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, changed, readIndex, writeOrCreateArray } from './open-array.ts'
import { fits, setRun } from './set-run.ts'

const position = new Position()

export const arset = arrayCommand({
  name: 'ARSET',
  arity: -4,
  summary: 'Stores values from an index on, and counts the gaps that were filled.',
  complexity: 'O(N) for N values.',
  syntax: 'key index:integer value...',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    if (!readIndex(ctx, args, 2, position)) return
    const count = args.argc - 3
    if (!fits(position, count)) return ctx.reply.error('ERR array index overflow')
    const arrays = writeOrCreateArray(ctx, args)
    if (arrays === undefined) return
    const before = arrays.count
    setRun(arrays, position, args, 3)
    changed(ctx, args, 'arset', count)
    ctx.reply.integer(arrays.count - before)
  },
})
