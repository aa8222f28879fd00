import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { arrayCommand, changed, replyPosition, writeOrCreateArray } from './open-array.ts'
import { fits, setRun } from './set-run.ts'

const position = new Position()

export const arinsert = arrayCommand({
  name: 'ARINSERT',
  arity: -3,
  summary: 'Stores values from the next position of an array on, and tells the index of the last.',
  complexity: 'O(N) for N values.',
  syntax: 'key value...',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const arrays = writeOrCreateArray(ctx, args)
    if (arrays === undefined) return
    const count = args.argc - 2
    if (!fits(arrays.readNext(position), count)) return ctx.reply.error('ERR insert index overflow')
    setRun(arrays, position, args, 2)
    arrays.setNext(position)
    changed(ctx, args, 'arinsert', count)
    replyPosition(ctx.reply, position.add(-1))
  },
})
