import { oneKey } from '../../../shared/command/command.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { ServerContext } from '../../engine/context.ts'
import { cuckooType } from '../../values/cuckoo/cuckoo-type.ts'
import { decodeHeader } from '../../values/cuckoo/header.ts'
import { isValidShape, layersOf } from '../../values/cuckoo/layers.ts'
import { writeBytes } from '../../values/paged/flat-array.ts'
import { integerAt } from '../sketch/arguments.ts'
import { AFTER_HEADER, placeAfter } from '../sketch/chunks.ts'
import { checkMissing, opened, Refusal } from '../sketch/sketch-command.ts'
import { createFilter, cuckooCommand, EXISTS, NOT_FOUND } from './filter.ts'

const BAD_CURSOR = 'Invalid position'

export const cfLoadchunk = cuckooCommand({
  name: 'CF.LOADCHUNK',
  arity: 4,
  summary: 'Rebuilds a Cuckoo filter from the chunks of CF.SCANDUMP, one in each call.',
  complexity: 'O(B) for the B bytes of the chunk.',
  syntax: 'key iterator:integer data',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const cursor = integerAt(args, 2, BAD_CURSOR)
    if (cursor === 0) throw new Refusal(BAD_CURSOR)
    if (cursor === AFTER_HEADER) loadHeader(ctx, args)
    else loadSlots(ctx, args, cursor)
    ctx.reply.ok()
  },
})

function loadHeader(ctx: ServerContext, args: Args): void {
  checkMissing(ctx, args, cuckooType, EXISTS)
  const shape = decodeHeader(args.view(3))
  if (shape === null) throw new Refusal('Invalid header')
  if (!isValidShape(shape)) throw new Refusal("Couldn't create filter!")
  createFilter(ctx, args, shape)
}

function loadSlots(ctx: ServerContext, args: Args, cursor: number): void {
  const blocks = opened(ctx, ctx.db.write(args, 1), cuckooType, NOT_FOUND)
  const chunk = args.view(3)
  const place = placeAfter(layersOf(blocks), cursor - chunk.length)
  if (place === null || chunk.length === 0 || chunk.length > place.left)
    throw new Refusal("Couldn't load chunk!")
  writeBytes(blocks, place.first, place.offset, chunk)
  ctx.changedSilently(args, 1)
}
