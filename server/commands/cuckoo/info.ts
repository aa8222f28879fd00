import { oneKey } from '../../../shared/command/command.ts'
import { layersOf, shapeOf } from '../../values/cuckoo/layers.ts'
import { bytesIn } from '../sketch/chunks.ts'
import { replyFacts } from '../sketch/sketch-command.ts'
import { cuckooCommand, readFilter } from './filter.ts'

/** What Redis adds to the slots in the size that it reports. */
const FILTER_BYTES = 40
const LAYER_BYTES = 16

export const cfInfo = cuckooCommand({
  name: 'CF.INFO',
  arity: 2,
  summary: 'Gives the memory, counters and settings of a Cuckoo filter.',
  complexity: 'O(L) for L layers.',
  syntax: 'key',
  flags: ['readonly', 'fast'],
  keys: oneKey('RO', 'access'),
  run(ctx, args) {
    const blocks = readFilter(ctx, args)
    const shape = shapeOf(blocks)
    replyFacts(ctx, {
      Size: FILTER_BYTES + LAYER_BYTES * shape.layerCount + bytesIn(layersOf(blocks)),
      'Number of buckets': shape.buckets,
      'Number of filters': shape.layerCount,
      'Number of items inserted': shape.items,
      'Number of items deleted': shape.deletions,
      'Bucket size': shape.bucketSize,
      'Expansion rate': shape.growth,
      'Max iterations': shape.kicks,
    })
  },
})
