/**
 * The first chunk of CF.SCANDUMP: a filter's shape. Numbers are little-endian, of these bytes:
 *
 *   items 8 | buckets 8 | deletions 8 | layers 8 | bucket size 2 | kicks 2 | growth 2
 */
import type { FilterHeader } from './layers.ts'

const HEADER_BYTES = 38

export function encodeHeader(shape: FilterHeader): Uint8Array {
  const { items, buckets, deletions, layerCount, bucketSize, kicks, growth } = shape
  const out = Buffer.alloc(HEADER_BYTES)
  let at = 0
  for (const n of [items, buckets, deletions, layerCount]) at = out.writeBigUInt64LE(BigInt(n), at)
  for (const n of [bucketSize, kicks, growth]) at = out.writeUInt16LE(n, at)
  return out
}

/** Null for one of a wrong length. The shape may be invalid. */
export function decodeHeader(header: Uint8Array): FilterHeader | null {
  if (header.length !== HEADER_BYTES) return null
  const view = new DataView(header.buffer, header.byteOffset, header.length)
  const long = (at: number): number => Number(view.getBigUint64(at, true))
  return {
    items: long(0),
    buckets: long(8),
    deletions: long(16),
    layerCount: long(24),
    bucketSize: view.getUint16(32, true),
    kicks: view.getUint16(34, true),
    growth: view.getUint16(36, true),
  }
}
