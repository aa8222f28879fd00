/** Registers of six bits each, packed with the lowest bits first; four of them take three bytes. */
import { bitVectors, FIRST_PLACE, PIECE } from '../string/bit-vectors.ts'
import { DENSE_LENGTH, HEADER, REGISTERS } from './form.ts'

/** Register `index` of the dense HyperLogLog at `bytes[at]`. */
export function denseGet(bytes: Uint8Array, at: number, index: number): number {
  const bit = index * 6
  const i = at + HEADER + (bit >>> 3)
  // The last register ends before the next byte, which may be beyond the end.
  return ((bytes[i]! | ((bytes[i + 1] ?? 0) << 8)) >>> (bit & 7)) & 63
}

export function densePut(bytes: Uint8Array, at: number, index: number, rank: number): void {
  const bit = index * 6
  const shift = bit & 7
  const i = at + HEADER + (bit >>> 3)
  bytes[i] = (bytes[i]! & ~(63 << shift)) | (rank << shift)
  if (shift > 2) bytes[i + 1] = (bytes[i + 1]! & ~(63 >>> (8 - shift))) | (rank >>> (8 - shift))
}

/** Raises a register to `rank`; false when it already is as high. */
export function denseRaise(bytes: Uint8Array, at: number, index: number, rank: number): boolean {
  if (denseGet(bytes, at, index) >= rank) return false
  densePut(bytes, at, index, rank)
  return true
}

/** Counts the registers by rank. */
export function denseHistogram(bytes: Uint8Array, at: number, histogram: Int32Array): void {
  for (let i = at + HEADER, end = i + (REGISTERS * 6) / 8; i < end; i += 3) {
    const four = bytes[i]! | (bytes[i + 1]! << 8) | (bytes[i + 2]! << 16)
    histogram[four & 63]!++
    histogram[(four >>> 6) & 63]!++
    histogram[(four >>> 12) & 63]!++
    histogram[four >>> 18]!++
  }
}

/** Raises each entry of `ranks`, a byte per register, to the register's rank. */
export function denseMerge(bytes: Uint8Array, at: number, ranks: Uint8Array): void {
  const vectors = bitVectors()
  // A piece has as many bytes as there are registers.
  const packed = FIRST_PLACE + PIECE
  vectors.bytes.set(ranks, FIRST_PLACE)
  vectors.bytes.set(bytes.subarray(at + HEADER, at + DENSE_LENGTH), packed)
  vectors.maxOfPacked(FIRST_PLACE, packed, FIRST_PLACE, REGISTERS)
  ranks.set(vectors.bytes.subarray(FIRST_PLACE, FIRST_PLACE + REGISTERS))
}
