/**
 * The first chunk of BF.SCANDUMP: all of a filter except its bits. Numbers are little-endian, of these bytes:
 *
 *   items 8 | layers 4 | options 4 | growth 4
 *   for each layer: bytes 8 | bits 8 | items 8 | error 8 | bits per item 8 | hashes 4 | capacity 8 | log2 1
 */
import type { Blocks } from '../paged/blocks.ts'
import { field } from '../paged/fields.ts'
import {
  fitTogether,
  GROWTH,
  isValidChain,
  isValidLayer,
  itemsIn,
  type Layer,
  layersOf,
  OPTIONS,
} from './layers.ts'

const CHAIN_BYTES = 20
const LAYER_BYTES = 53

interface Header {
  readonly options: number
  readonly growth: number
  readonly layers: readonly Layer[]
}

export function encodeHeader(blocks: Blocks): Uint8Array {
  const layers = layersOf(blocks)
  const out = Buffer.alloc(CHAIN_BYTES + LAYER_BYTES * layers.length)
  let at = out.writeBigUInt64LE(BigInt(itemsIn(layers)))
  for (const n of [layers.length, field(blocks, OPTIONS), field(blocks, GROWTH)])
    at = out.writeUInt32LE(n, at)
  for (const { bytes, items, error, bitsPerItem, hashes, capacity, log2 } of layers) {
    for (const n of [bytes, 8 * bytes, items]) at = out.writeBigUInt64LE(BigInt(n), at)
    for (const n of [error, bitsPerItem]) at = out.writeDoubleLE(n, at)
    at = out.writeUInt32LE(hashes, at)
    at = out.writeBigUInt64LE(BigInt(capacity), at)
    at = out.writeUInt8(log2, at)
  }
  return out
}

/** Null for a damaged one. */
export function decodeHeader(header: Uint8Array): Header | null {
  if (header.length < CHAIN_BYTES) return null
  const view = new DataView(header.buffer, header.byteOffset, header.length)
  const long = (at: number): number => Number(view.getBigUint64(at, true))
  const word = (at: number): number => view.getUint32(at, true)
  const [total, layerCount, options, growth] = [long(0), word(8), word(12), word(16)]
  if (!isValidChain(options, growth, layerCount)) return null
  if (header.length !== CHAIN_BYTES + LAYER_BYTES * layerCount) return null
  const layers: Layer[] = []
  for (let at = CHAIN_BYTES; at < header.length; at += LAYER_BYTES) {
    const layer = {
      bytes: long(at),
      items: long(at + 16),
      error: view.getFloat64(at + 24, true),
      bitsPerItem: view.getFloat64(at + 32, true),
      hashes: word(at + 40),
      capacity: long(at + 44),
      log2: view.getUint8(at + 52),
    }
    if (!isValidLayer(layer) || long(at + 8) !== 8 * layer.bytes) return null
    layers.push(layer)
  }
  return fitTogether(layers) && itemsIn(layers) === total ? { options, growth, layers } : null
}
