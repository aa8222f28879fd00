import { oneKey } from '../../../shared/command/command.ts'
import { encodeHeader } from '../../values/bloom/header.ts'
import { layersOf } from '../../values/bloom/layers.ts'
import { integerAt } from '../sketch/arguments.ts'
import { placeAfter, replyChunk, replyHeader } from '../sketch/chunks.ts'
import { bloomCommand, readFilter } from './filter.ts'

export const bfScandump = bloomCommand({
  name: 'BF.SCANDUMP',
  arity: 3,
  summary: 'Gives the next chunk of a Bloom filter, for BF.LOADCHUNK.',
  complexity: 'O(B) for the B bytes of the chunk, at most 16 MiB.',
  syntax: 'key iterator:integer',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const { reply } = ctx
    const blocks = readFilter(ctx, args)
    const cursor = integerAt(args, 2, 'Second argument must be numeric')
    if (cursor === 0) return replyHeader(reply, encodeHeader(blocks))
    const place = placeAfter(layersOf(blocks), cursor)
    if (place !== null) return replyChunk(reply, blocks, cursor, place)
    reply.array(2)
    reply.integer(0)
    reply.bulkText('')
  },
})
