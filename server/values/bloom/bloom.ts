/**
 * The items of a Bloom filter. An item has two hashes, a and b, and in each layer the bits
 * (a + i * b mod 2^64) mod the layer's bits, for i below its number of hashes. They are RedisBloom's bits.
 */

import { Murmur, murmur32 } from '../../../shared/bytes/murmur.ts'
import type { Blocks } from '../paged/blocks.ts'
import { addToField, field, fieldCount } from '../paged/fields.ts'
import { editByte, gatherBytes } from '../paged/flat-array.ts'
import { work } from '../work.ts'
import { FIRST_LAYER, HASHES_MAX, LAYER_FIELDS, layerField, OPTIONS, option } from './layers.ts'

const SEED_HIGH = 0xc6a4a793 | 0
const SEED_LOW = 0x5bd1e995
const NARROW_SEED = 0x9747b28c | 0
/** So many bits mostly show that an item is not in a full layer. */
const FIRST_PROBES = 3

/** The item at hand: its hashes, and its bits in the layer that was probed last. */
const a = new Murmur()
const b = new Murmur()
const offsets = new Int32Array(HASHES_MAX)
const masks = new Uint8Array(HASHES_MAX)
const gathered = new Uint8Array(HASHES_MAX)

export function hasItem(blocks: Blocks, bytes: Uint8Array, off: number, len: number): boolean {
  if ((field(blocks, OPTIONS) & option.wideHash) !== 0) {
    a.hash(bytes, off, len, SEED_LOW, SEED_HIGH)
    b.hash(bytes, off, len, a.low, a.high)
  } else {
    a.high = b.high = 0
    a.low = murmur32(bytes, off, len, NARROW_SEED)
    b.low = murmur32(bytes, off, len, a.low)
  }
  const last = fieldCount(blocks) - LAYER_FIELDS
  for (let layer = FIRST_LAYER; layer < last; layer += LAYER_FIELDS)
    if (probe(blocks, layer, FIRST_PROBES) && probe(blocks, layer, HASHES_MAX)) return true
  return probe(blocks, last, HASHES_MAX)
}

/** Adds the item that `hasItem` has just missed; false if the last layer is full. */
export function addMissedItem(blocks: Blocks): boolean {
  const layer = fieldCount(blocks) - LAYER_FIELDS
  if (field(blocks, layer + layerField.items) >= field(blocks, layer + layerField.capacity)) return false
  const first = field(blocks, layer + layerField.first) | 0
  const count = field(blocks, layer + layerField.hashes) | 0
  // In a new layer the item has not been probed.
  if (field(blocks, layer + layerField.items) === 0) probe(blocks, layer, count)
  for (let i = 0; i < count; i++) {
    const at = editByte(blocks, first, offsets[i]!)
    blocks.bytes[at]! |= masks[i]!
  }
  addToField(blocks, layer + layerField.items, 1)
  return true
}

/** Whether the item's bits, up to `most` of them, are set in the layer whose fields begin at `layer`. */
function probe(blocks: Blocks, layer: number, most: number): boolean {
  const count = Math.min(field(blocks, layer + layerField.hashes) | 0, most)
  const log2 = field(blocks, layer + layerField.log2)
  const bytes = log2 === 0 ? field(blocks, layer + layerField.bytes) : 2 ** (log2 - 3)
  work.steps += count
  let { high, low } = a
  for (let i = 0; i < count; i++) {
    // The 61 bits that choose the byte are divided in two steps, each of which is exact in a double.
    const upper = (high >>> 0) * 2 ** 8 + (low >>> 24)
    const lower = (upper - Math.floor(upper / bytes) * bytes) * 2 ** 21 + ((low >>> 3) & (2 ** 21 - 1))
    offsets[i] = lower - Math.floor(lower / bytes) * bytes
    masks[i] = 1 << (low & 7)
    const sum = (low + b.low) | 0
    high = (high + b.high + (((low & b.low) | ((low | b.low) & ~sum)) >>> 31)) | 0
    low = sum
  }
  gatherBytes(blocks, field(blocks, layer + layerField.first) | 0, offsets, count, gathered)
  let unset = 0
  for (let i = 0; i < count; i++) unset |= masks[i]! & ~gathered[i]!
  return unset === 0
}
