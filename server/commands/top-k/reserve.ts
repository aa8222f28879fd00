import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import {
  addBuckets,
  addHeap,
  bucketBytes,
  type SketchParameters,
  STORED_ENTRY_BYTES,
} from '../../values/top-k/layout.ts'
import { topKType } from '../../values/top-k/top-k-type.ts'
import { badArity, doubleAt, integerWithin, within } from '../sketch/arguments.ts'
import { checkRoom } from '../sketch/room.ts'
import { createValue, Refusal } from '../sketch/sketch-command.ts'
import { topKCommand } from './sketch.ts'

const SIZE_MAX = 2 ** 32 - 1
const BAD_DECAY = "TopK: invalid decay value. must be '<= 1' & '> 0'"

export const topkReserve = topKCommand({
  name: 'TOPK.RESERVE',
  arity: -3,
  summary: 'Creates a Top-K sketch, which keeps a list of the k most frequent items.',
  complexity: 'O(P) for P pages of 16 KiB.',
  syntax: 'key topk:integer [params=(width:integer depth:integer decay:double)]',
  flags: ['write', 'denyoom', 'fast'],
  keys: oneKey('RW', 'insert'),
  run(ctx, args) {
    if (args.argc !== 3 && args.argc !== 6) throw badArity(args)
    if (ctx.db.write(args, 1) !== 0) throw new Refusal('TopK: key already exists')
    const shape = readShape(args)
    checkRoom(ctx, bucketBytes(shape) + STORED_ENTRY_BYTES * shape.k)
    const blocks = createValue(ctx, topKType)
    addBuckets(blocks, shape)
    addHeap(blocks, shape.k)
    ctx.changedSilently(args, 1)
    ctx.reply.ok()
  },
})

function readShape(args: Args): SketchParameters {
  const k = integerWithin(args, 2, 1, SIZE_MAX, 'TopK: invalid k')
  if (args.argc === 3) return { k, width: 8, depth: 7, decay: 0.9 }
  const width = integerWithin(args, 3, 1, SIZE_MAX, 'TopK: invalid width')
  const depth = integerWithin(args, 4, 1, SIZE_MAX, 'TopK: invalid depth')
  return { k, width, depth, decay: within(doubleAt(args, 5, BAD_DECAY), Number.MIN_VALUE, 1, BAD_DECAY) }
}
