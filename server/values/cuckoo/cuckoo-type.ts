/** The type of Cuckoo filters, and their stored form. */
import { loadFlatArray, saveArray } from '../paged/flat-array.ts'
import { kind } from '../paged/kinds.ts'
import type { PagedType } from '../paged/paged-type.ts'
import { type } from '../type-numbers.ts'
import { addLayer, beginFilter, isValidShape, layerBytes, layersOf, shapeOf } from './layers.ts'

const WRONG_SIZE = 'a layer of a wrong size'

export const cuckooType: PagedType = {
  number: type.module,
  kind: kind.cuckoo,
  name: 'MBbloomCF',
  versions: [4],
  *save(blocks, out) {
    const { layerCount, buckets, items, deletions, bucketSize, kicks, growth } = shapeOf(blocks)
    for (const n of [layerCount, buckets, items, deletions, bucketSize, kicks, growth]) out.integer(n)
    for (const layer of layersOf(blocks)) {
      out.integer(layer.bytes / bucketSize)
      yield* saveArray(blocks, layer, out)
    }
  },
  *load(source) {
    const { owner, values } = source
    const shape = yield* source.take(items => ({
      layerCount: items.integer(),
      buckets: items.integer(),
      items: items.integer(),
      deletions: items.integer(),
      bucketSize: items.integer(),
      kicks: items.integer(),
      growth: items.integer(),
    }))
    if (!isValidShape(shape)) source.fail('impossible settings')
    beginFilter(values.blocks.createValue(owner, kind.cuckoo), shape)
    for (let n = 0; n < shape.layerCount; n++) {
      const buckets = yield* source.take(items => items.integer())
      const bytes = layerBytes(shape, n)
      if (buckets * shape.bucketSize !== bytes) source.fail(WRONG_SIZE)
      addLayer(values.blocks, bytes, yield* loadFlatArray(source, bytes, WRONG_SIZE))
    }
  },
}
