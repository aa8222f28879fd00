/**
 * The shape of a Bloom filter: a chain of layers, each an array of bits. When the last layer has its
 * capacity, a larger one with half its error rate follows (Almeida et al., "Scalable Bloom Filters"). Sizes
 * are those of RedisBloom, so that both grow alike.
 *
 *   fields   options | growth | for each layer: the fields of `layerField`
 */
import type { Blocks } from '../paged/blocks.ts'
import { addFields, field, fieldCount } from '../paged/fields.ts'
import { ARRAY_BYTES_MAX, addArray, type FlatArray } from '../paged/flat-array.ts'

/** Bits of the options. Filters from before RedisBloom 2.2 may lack the first two. */
export const option = { exactSize: 1, wideHash: 4, nonScaling: 8 } as const
const ALL_OPTIONS = option.exactSize | option.wideHash | option.nonScaling

export const OPTIONS = 0
export const GROWTH = 1
export const FIRST_LAYER = 2
export const layerField = {
  capacity: 0,
  items: 1,
  error: 2,
  bitsPerItem: 3,
  hashes: 4,
  bytes: 5,
  log2: 6,
  first: 7,
} as const
export const LAYER_FIELDS = 8

/** Only a loaded filter has so many: in any other the error rate has been halved to 0 by then. */
export const LAYERS_MAX = 1100
export const HASHES_MAX = 1100
/** With the digits that RedisBloom has. */
// biome-ignore lint/suspicious/noApproximativeNumericConstant: the rounding is part of the format.
const LN2 = 0.693147180559945
const LN2_SQUARED = 0.480453013918201

export interface Layer {
  readonly capacity: number
  readonly items: number
  readonly error: number
  readonly bitsPerItem: number
  readonly hashes: number
  readonly bytes: number
  /** Unless 0, only the first 2^log2 bits are used. */
  readonly log2: number
}

/** An empty layer. It is valid only if its size and error rate are within limits. */
function planLayer(options: number, wanted: number, error: number): Layer {
  const bitsPerItem = -Math.log(error) / LN2_SQUARED
  const needed = wanted * bitsPerItem
  const log2 = (options & option.exactSize) !== 0 ? 0 : Math.floor(Math.log2(needed)) + 1
  const bits = log2 === 0 ? Math.max(1, Math.floor(needed)) : 2 ** log2
  const capacity = log2 === 0 ? wanted : wanted + Math.floor(Math.floor(bits - needed) / bitsPerItem)
  const hashes = Math.ceil(LN2 * bitsPerItem)
  return { capacity, items: 0, error, bitsPerItem, hashes, bytes: 8 * Math.ceil(bits / 64), log2 }
}

/** The first layer of a filter whose layers together are to have this error rate. */
export function planFirstLayer(options: number, capacity: number, error: number): Layer {
  return planLayer(options, capacity, (options & option.nonScaling) !== 0 ? error : error / 2)
}

export function planNextLayer(blocks: Blocks): Layer {
  const { capacity, error } = layerAt(blocks, fieldCount(blocks) - LAYER_FIELDS)
  return planLayer(field(blocks, OPTIONS), capacity * field(blocks, GROWTH), error / 2)
}

export function isValidChain(options: number, growth: number, layerCount: number): boolean {
  return (
    (options & ALL_OPTIONS) === options && growth < 2 ** 32 && layerCount >= 1 && layerCount <= LAYERS_MAX
  )
}

export function isValidLayer({ capacity, items, error, bitsPerItem, hashes, bytes, log2 }: Layer): boolean {
  return (
    Number.isSafeInteger(capacity) &&
    capacity >= 1 &&
    Number.isSafeInteger(items) &&
    error > 0 &&
    error < 1 &&
    hashes >= 1 &&
    hashes <= HASHES_MAX &&
    hashes === Math.ceil(LN2 * bitsPerItem) &&
    bytes >= 1 &&
    bytes <= ARRAY_BYTES_MAX &&
    (log2 === 0 || (log2 >= 3 && 2 ** log2 <= 8 * bytes))
  )
}

/** Whether valid layers make a filter that can be loaded, also when they are full. */
export function fitTogether(layers: readonly Layer[]): boolean {
  const most = layers.reduce((sum, { capacity, items }) => sum + Math.max(capacity, items), 0)
  return layers.length <= LAYERS_MAX && Number.isSafeInteger(most)
}

/** Begins a filter in a value without blocks. It needs a layer. */
export function beginChain(blocks: Blocks, options: number, growth: number): void {
  addFields(blocks, [options, growth])
}

/** Adds a layer whose bits are the array `first`, or else 0. */
export function addLayer(blocks: Blocks, layer: Layer, first: number = addArray(blocks, layer.bytes)): void {
  const { capacity, items, error, bitsPerItem, hashes, bytes, log2 } = layer
  addFields(blocks, [capacity, items, error, bitsPerItem, hashes, bytes, log2, first])
}

export function layersOf(blocks: Blocks): (Layer & FlatArray)[] {
  const layers = []
  for (let at = FIRST_LAYER; at < fieldCount(blocks); at += LAYER_FIELDS) layers.push(layerAt(blocks, at))
  return layers
}

export function itemsIn(layers: readonly Layer[]): number {
  return layers.reduce((sum, { items }) => sum + items, 0)
}

export function isScaling(blocks: Blocks): boolean {
  return (field(blocks, OPTIONS) & option.nonScaling) === 0
}

function layerAt(blocks: Blocks, at: number): Layer & FlatArray {
  return {
    capacity: field(blocks, at + layerField.capacity),
    items: field(blocks, at + layerField.items),
    error: field(blocks, at + layerField.error),
    bitsPerItem: field(blocks, at + layerField.bitsPerItem),
    hashes: field(blocks, at + layerField.hashes),
    bytes: field(blocks, at + layerField.bytes),
    log2: field(blocks, at + layerField.log2),
    first: field(blocks, at + layerField.first),
  }
}
