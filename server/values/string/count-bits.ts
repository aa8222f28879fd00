/** Counts the set bits in a range of bytes. */
import { copyBytes } from '../../../shared/bytes/copy.ts'
import { bitVectors, FIRST_PLACE, PIECE, STEP } from './bit-vectors.ts'

/** From this many bytes on, copying them and counting in WebAssembly is faster. */
const LONG = 256

/** Number of set bits in `bytes[from, to)`. */
export function countBits(bytes: Uint8Array, from: number, to: number): number {
  let count = 0
  if (to - from >= LONG) return countLong(bytes, from, to)
  for (let at = from; at < to; at++) count += bitsOf(bytes[at]!)
  return count
}

function countLong(bytes: Uint8Array, from: number, to: number): number {
  const vectors = bitVectors()
  let count = 0
  for (let at = from; at < to; at += PIECE) {
    const size = Math.min(PIECE, to - at)
    const end = FIRST_PLACE + size
    copyBytes(bytes, at, vectors.bytes, FIRST_PLACE, size)
    if (size % STEP !== 0) vectors.bytes.fill(0, end, end + STEP)
    count += vectors.count(FIRST_PLACE, size)
  }
  return count
}

/** Number of set bits in a byte. */
function bitsOf(byte: number): number {
  byte -= (byte >>> 1) & 0x55
  byte = (byte & 0x33) + ((byte >>> 2) & 0x33)
  return (byte + (byte >>> 4)) & 0x0f
}
