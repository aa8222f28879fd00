import { formatDoubleG } from '../../../shared/bytes/double.ts'
import { oneKey } from '../../../shared/command/command.ts'
import { itemsIn, layersOf, OPTIONS, option } from '../../values/bloom/layers.ts'
import { field } from '../../values/paged/fields.ts'
import { bloomCommand, readFilter } from './filter.ts'

export const bfDebug = bloomCommand({
  name: 'BF.DEBUG',
  arity: 2,
  summary: 'Describes each layer of a Bloom filter in a line of text.',
  complexity: 'O(L) for L layers.',
  syntax: 'key',
  flags: ['readonly'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const blocks = readFilter(ctx, args)
    const layers = layersOf(blocks)
    const width = (field(blocks, OPTIONS) & option.wideHash) !== 0 ? 64 : 32
    ctx.reply.array(1 + layers.length)
    ctx.reply.bulkText(`size:${itemsIn(layers)}`)
    for (const { bytes, hashes, capacity, items, error } of layers) {
      ctx.reply.bulkText(
        `bytes:${bytes} bits:${8 * bytes} hashes:${hashes} hashwidth:${width} capacity:${capacity} ` +
          `size:${items} ratio:${formatDoubleG(error, 6)}`,
      )
    }
  },
})
