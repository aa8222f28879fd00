/**
 * How a vector set stores a vector: divided by its length, and then as floats, as bytes, or as signs. Each
 * step rounds to a float where Redis's does, so that both store the same bytes.
 */
import { type VectorFormat, vectorBytes } from '../vectors/space.ts'

const { fround } = Math
const BYTE_MAX = 127

export interface Quantized {
  readonly bytes: Uint8Array
  /** The length of the original vector; 1 for zeros. */
  readonly norm: number
  /** For bytes, the component that 127 stands for; else 0. */
  readonly range: number
}

export interface Quantization {
  /** In RDB. */
  readonly number: number
  /** In VADD, and in replies. */
  readonly option: string
  readonly name: string
  readonly shape: Omit<VectorFormat, 'dimensions'>
  encode(vector: Float32Array): Quantized
  decode(quantized: Quantized, dimensions: number): Float32Array
  /** The scale of a point. */
  scale(range: number): number
  /** A distance in the space of the points, as one from 0 to 2. */
  cosineDistance(distance: number, dimensions: number): number
}

/** Not finite if a component is not, or is too large. */
export function normOf(vector: Float32Array): number {
  const square = (i: number): number => fround(vector[i]! * vector[i]!)
  let sum = 0
  let i = 0
  for (; i + 4 <= vector.length; i += 4)
    sum = fround(sum + fround(fround(fround(square(i) + square(i + 1)) + square(i + 2)) + square(i + 3)))
  for (; i < vector.length; i++) sum = fround(sum + square(i))
  return sum === 0 ? 1 : fround(Math.sqrt(sum))
}

function divided(vector: Float32Array, by: number): Float32Array {
  const result = new Float32Array(vector.length)
  for (let i = 0; i < vector.length; i++) result[i] = vector[i]! / by
  return result
}

/** A copy of little-endian floats at any address. */
export function floatsOf(bytes: Uint8Array): Float32Array {
  return new Float32Array(new Uint8Array(bytes).buffer)
}

export function bytesOf(floats: Float32Array): Uint8Array {
  return new Uint8Array(floats.buffer, floats.byteOffset, floats.byteLength)
}

const asFloats: Quantization = {
  number: 0,
  option: 'NOQUANT',
  name: 'f32',
  shape: { component: 'FLOAT32', metric: 'UNIT' },
  encode(vector) {
    const norm = normOf(vector)
    return { bytes: bytesOf(divided(vector, norm)), norm, range: 0 }
  },
  decode({ bytes, norm }) {
    const vector = floatsOf(bytes)
    for (let i = 0; i < vector.length; i++) vector[i]! *= norm
    return vector
  },
  scale: () => 1,
  cosineDistance: distance => distance,
}

const asBytes: Quantization = {
  number: 1,
  option: 'Q8',
  name: 'int8',
  shape: { component: 'INT8', metric: 'UNIT' },
  encode(vector) {
    const norm = normOf(vector)
    const unit = divided(vector, norm)
    let range = 0
    for (let i = 0; i < unit.length; i++) if (Math.abs(unit[i]!) > range) range = Math.abs(unit[i]!)
    const factor = fround(BYTE_MAX / range)
    const bytes = new Uint8Array(unit.length)
    for (let i = 0; i < unit.length; i++) {
      const scaled = fround(unit[i]! * factor)
      // The store cuts the fraction off, so halves are rounded away from 0.
      bytes[i] = scaled + 0.5 * Math.sign(scaled)
    }
    return { bytes, norm, range }
  },
  decode({ bytes, norm, range }) {
    const vector = new Float32Array(bytes.length)
    for (let i = 0; i < bytes.length; i++)
      vector[i] = fround(fround(((bytes[i]! << 24) >> 24) * range) / BYTE_MAX) * norm
    return vector
  },
  scale: range => fround(range / BYTE_MAX),
  cosineDistance: distance => distance,
}

const asSigns: Quantization = {
  number: 2,
  option: 'BIN',
  name: 'bin',
  shape: { component: 'BIT', metric: 'L2' },
  encode(vector) {
    const norm = normOf(vector)
    const bytes = new Uint8Array(vectorBytes('BIT', vector.length))
    for (let i = 0; i < vector.length; i++) bytes[i >> 3]! |= Number(fround(vector[i]! / norm) > 0) << (i & 7)
    return { bytes, norm, range: 0 }
  },
  decode({ bytes }, dimensions) {
    const vector = new Float32Array(dimensions)
    for (let i = 0; i < dimensions; i++) vector[i] = 2 * ((bytes[i >> 3]! >> (i & 7)) & 1) - 1
    return vector
  },
  scale: () => 1,
  cosineDistance: (distance, dimensions) => fround((2 * distance) / dimensions),
}

/** By number. */
export const QUANTIZATIONS: readonly Quantization[] = [asFloats, asBytes, asSigns]
export const DEFAULT_QUANTIZATION: Quantization = asBytes
