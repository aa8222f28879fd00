/** The type of Bloom filters, and their stored form. */
import { field } from '../paged/fields.ts'
import { loadFlatArray, saveArray } from '../paged/flat-array.ts'
import { kind } from '../paged/kinds.ts'
import type { ItemReader, PagedType } from '../paged/paged-type.ts'
import { type } from '../type-numbers.ts'
import {
  addLayer,
  beginChain,
  fitTogether,
  GROWTH,
  isValidChain,
  isValidLayer,
  itemsIn,
  type Layer,
  layersOf,
  OPTIONS,
} from './layers.ts'

export const bloomType: PagedType = {
  number: type.module,
  kind: kind.bloom,
  name: 'MBbloom--',
  versions: [4],
  *save(blocks, out) {
    const layers = layersOf(blocks)
    for (const n of [itemsIn(layers), layers.length, field(blocks, OPTIONS), field(blocks, GROWTH)])
      out.integer(n)
    for (const layer of layers) {
      out.integer(layer.capacity)
      out.double(layer.error)
      out.integer(layer.hashes)
      out.double(layer.bitsPerItem)
      out.integer(8 * layer.bytes)
      out.integer(layer.log2)
      yield* saveArray(blocks, layer, out)
      out.integer(layer.items)
    }
  },
  *load(source) {
    const { owner, values } = source
    const { total, layerCount, options, growth } = yield* source.take(items => ({
      total: items.integer(),
      layerCount: items.integer(),
      options: items.integer(),
      growth: items.integer(),
    }))
    if (!isValidChain(options, growth, layerCount)) source.fail('impossible settings')
    beginChain(values.blocks.createValue(owner, kind.bloom), options, growth)
    for (let n = 0; n < layerCount; n++) {
      const shape = yield* source.take(readShape)
      const first = yield* loadFlatArray(source, shape.bytes, 'an impossible layer')
      const layer = { ...shape, items: yield* source.take(items => items.integer()) }
      if (!isValidLayer(layer)) source.fail('an impossible layer')
      addLayer(values.blocks.openValue(owner), layer, first)
    }
    const layers = layersOf(values.blocks)
    if (!fitTogether(layers) || itemsIn(layers) !== total) source.fail('a wrong number of items')
  },
}

function readShape(items: ItemReader): Omit<Layer, 'items'> {
  return {
    capacity: items.integer(),
    error: items.double(),
    hashes: items.integer(),
    bitsPerItem: items.double(),
    bytes: items.integer() / 8,
    log2: items.integer(),
  }
}
