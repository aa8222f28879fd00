/** Registers of six bits each, packed with the lowest bits first; four of them take three bytes. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { bitVectors, FIRST_PLACE, PIECE } from '../string/bit-vectors.ts'
import { DENSE_LENGTH, HEADER, REGISTERS } from './form.ts'

/** Places for registers of a byte each, which fill a piece, and for packed ones. */
const RANKS = FIRST_PLACE
const PACKED = RANKS + PIECE
const PACKED_BYTES = DENSE_LENGTH - HEADER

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
  const vectors = bitVectors()
  copyBytes(bytes, at + HEADER, vectors.bytes, PACKED, PACKED_BYTES)
  vectors.unpack(RANKS, PACKED, RANKS, REGISTERS)
  countByRank(histogram)
}

/** `denseHistogram` for a byte per register. */
export function ranksHistogram(ranks: Uint8Array, histogram: Int32Array): void {
  bitVectors().bytes.set(ranks, RANKS)
  countByRank(histogram)
}

/** Some twenty ranks occur, and a pass with vectors for each takes less time than one pass without. */
function countByRank(histogram: Int32Array): void {
  const vectors = bitVectors()
  for (let rank = 0, left = REGISTERS; left > 0 && rank < histogram.length; rank++) {
    histogram[rank] = vectors.occurrences(RANKS, REGISTERS, rank)
    left -= histogram[rank]!
  }
}

/** Raises each entry of `ranks`, a byte per register, to the register's rank. */
export function denseMerge(bytes: Uint8Array, at: number, ranks: Uint8Array): void {
  const vectors = bitVectors()
  vectors.bytes.set(ranks, RANKS)
  copyBytes(bytes, at + HEADER, vectors.bytes, PACKED, PACKED_BYTES)
  vectors.maxOfPacked(RANKS, PACKED, RANKS, REGISTERS)
  copyBytes(vectors.bytes, RANKS, ranks, 0, REGISTERS)
}

/** Sets every register to its entry of `ranks`. */
export function densePutAll(bytes: Uint8Array, at: number, ranks: Uint8Array): void {
  const vectors = bitVectors()
  vectors.bytes.set(ranks, RANKS)
  vectors.pack(RANKS, RANKS, PACKED, REGISTERS)
  copyBytes(vectors.bytes, PACKED, bytes, at + HEADER, PACKED_BYTES)
}
