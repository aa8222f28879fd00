import { oneKey } from '../../../shared/command/command.ts'
import { Position } from '../../values/array/position.ts'
import { needsResize, resized } from '../../values/array/ring.ts'
import { readLong } from '../long-argument.ts'
import { arrayCommand, changed, parsePosition, replyPosition, writeOrCreateArray } from './open-array.ts'

const size = new Position()
const length = new Position()
const next = new Position()

export const arring = arrayCommand({
  name: 'ARRING',
  arity: -4,
  summary: 'Stores values in an array that wraps around at a size, and tells the index of the last.',
  complexity: 'O(N) for N values, plus O(S) for S elements if the size changes.',
  syntax: 'key size:integer value...',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const roughSize = readLong(ctx, args, 2, 'ERR invalid size')
    if (Number.isNaN(roughSize)) return
    if (roughSize <= 0) return ctx.reply.error('ERR size must be positive')
    parsePosition(args, 2, size)
    const arrays = writeOrCreateArray(ctx, args)
    if (arrays === undefined) return
    if (needsResize(size, arrays.readLength(length), arrays.readNext(next))) {
      arrays.blocks.arena.demand(arrays.blocks.footprint)
      const blocks = resized(arrays, size)
      ctx.db.renew(4)
      blocks.giveTo(ctx.db)
      arrays.open(ctx.db).readNext(next)
    }
    if (next.minus(size) > 0) next.setBigInt(next.toBigInt() % size.toBigInt())
    for (let i = 3; i < args.argc; i++, next.add(1)) {
      if (next.minus(size) === 0) next.setNumber(0)
      arrays.set(next, args.buf, args.off[i]!, args.len[i]!)
    }
    arrays.setNext(next)
    changed(ctx, args, 'arring', args.argc - 3)
    replyPosition(ctx.reply, next.add(-1))
  },
})
