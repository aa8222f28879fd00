/**
 * Turns a JSON array into a vector as hashes and parameters hold it: its elements in a row, little-endian.
 */
import { PRECISIONS } from '../../values/json/numbers.ts'
import { vectorBytes } from '../../values/vectors/space.ts'
import type { VectorField } from '../schema/definition.ts'

const single = new DataView(new ArrayBuffer(4))

/** Each returns false for a number that its type cannot hold. Those that become infinite are found later. */
const WRITERS: Record<VectorField['elementType'], (view: DataView, index: number, n: number) => unknown> = {
  FLOAT32: (view, index, n) => view.setFloat32(4 * index, n, true),
  FLOAT64: (view, index, n) => view.setFloat64(8 * index, n, true),
  FLOAT16: (view, index, n) => view.setFloat16(2 * index, n, true),
  BFLOAT16(view, index, n) {
    single.setFloat32(0, PRECISIONS.BF16(n))
    view.setUint16(2 * index, single.getUint16(0), true)
  },
  INT8: (view, index, n) => n === (n << 24) >> 24 && view.setInt8(index, n),
  UINT8: (view, index, n) => n === (n & 0xff) && view.setUint8(index, n),
}

/** Null unless the value is an array of as many fit numbers as the field has dimensions. */
export function vectorOfJson(elements: unknown, { elementType, dimensions }: VectorField): Uint8Array | null {
  if (!Array.isArray(elements) || elements.length !== dimensions) return null
  const bytes = new Uint8Array(vectorBytes(elementType, dimensions))
  const view = new DataView(bytes.buffer)
  const write = WRITERS[elementType]
  return elements.every((n, index) => typeof n === 'number' && write(view, index, n) !== false) ? bytes : null
}
