import { oneKey } from '../../../shared/command/command.ts'
import { encodeHeader } from '../../values/cuckoo/header.ts'
import { layersOf, shapeOf } from '../../values/cuckoo/layers.ts'
import { integerWithin } from '../sketch/arguments.ts'
import { placeAfter, replyChunk, replyHeader } from '../sketch/chunks.ts'
import { cuckooCommand, readFilter } from './filter.ts'

export const cfScandump = cuckooCommand({
  name: 'CF.SCANDUMP',
  arity: 3,
  summary: 'Gives the next chunk of a Cuckoo filter, for CF.LOADCHUNK; none of an empty filter.',
  complexity: 'O(B) for the B bytes of the chunk, at most 16 MiB.',
  syntax: 'key iterator:integer',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const cursor = integerWithin(args, 2, 0, Number.POSITIVE_INFINITY, 'Invalid position')
    const blocks = readFilter(ctx, args)
    const shape = shapeOf(blocks)
    if (shape.items > 0 && cursor === 0) return replyHeader(reply, encodeHeader(shape))
    const place = shape.items > 0 ? placeAfter(layersOf(blocks), cursor) : null
    if (place !== null) return replyChunk(reply, blocks, cursor, place)
    reply.array(2)
    reply.integer(0)
    reply.null()
  },
})
