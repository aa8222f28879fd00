/** Vectors as hashes and parameters hold them: their elements one after the other, little-endian. */
import type { VectorField } from '../schema/definition.ts'

const ELEMENT_BYTES = { FLOAT32: 4, FLOAT64: 8, FLOAT16: 2, BFLOAT16: 2, INT8: 1, UINT8: 1 } as const

export function vectorBytes({ elementType, dimensions }: VectorField): number {
  return ELEMENT_BYTES[elementType] * dimensions
}
