import { oneKey } from '../../../shared/command/command.ts'
import type { ServerContext } from '../../engine/context.ts'
import { bloomType } from '../../values/bloom/bloom-type.ts'
import { decodeHeader } from '../../values/bloom/header.ts'
import { addLayer, beginChain, layersOf } from '../../values/bloom/layers.ts'
import type { Blocks } from '../../values/paged/blocks.ts'
import { writeBytes } from '../../values/paged/flat-array.ts'
import { integerAt } from '../sketch/arguments.ts'
import { AFTER_HEADER, bytesIn, placeAfter } from '../sketch/chunks.ts'
import { checkRoom } from '../sketch/room.ts'
import { createValue, opened, Refusal } from '../sketch/sketch-command.ts'
import { bloomCommand, NOT_FOUND } from './filter.ts'

const BAD_DATA = 'ERR received bad data'

export const bfLoadchunk = bloomCommand({
  name: 'BF.LOADCHUNK',
  arity: 4,
  summary: 'Rebuilds a Bloom filter from the chunks of BF.SCANDUMP, one in each call.',
  complexity: 'O(B) for the B bytes of the chunk.',
  syntax: 'key iterator:integer data',
  flags: ['write', 'denyoom'],
  keys: oneKey('RW', 'update'),
  run(ctx, args) {
    const cursor = integerAt(args, 2, 'ERR Second argument must be numeric')
    const ref = ctx.db.write(args, 1)
    if (ref === 0 && cursor === AFTER_HEADER) loadHeader(ctx, args.view(3))
    else loadBits(opened(ctx, ref, bloomType, NOT_FOUND), cursor, args.view(3))
    ctx.changedSilently(args, 1)
    ctx.reply.ok()
  },
})

function loadHeader(ctx: ServerContext, chunk: Uint8Array): void {
  const header = decodeHeader(chunk)
  if (header === null) throw new Refusal(BAD_DATA)
  checkRoom(ctx, bytesIn(header.layers))
  const blocks = createValue(ctx, bloomType)
  beginChain(blocks, header.options, header.growth)
  for (const layer of header.layers) addLayer(blocks, layer)
}

function loadBits(blocks: Blocks, cursor: number, chunk: Uint8Array): void {
  if (cursor <= 0 || cursor < chunk.length) throw new Refusal(BAD_DATA)
  const place = placeAfter(layersOf(blocks), cursor - chunk.length)
  if (place === null) throw new Refusal('ERR invalid offset - no link found')
  if (chunk.length > place.left) throw new Refusal('ERR invalid chunk - Too big for current filter')
  writeBytes(blocks, place.first, place.offset, chunk)
}
