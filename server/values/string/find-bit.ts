/**
 * Finds the first bit with a given value in a range of bytes; as in SETBIT, bit 0 is the highest of the first
 * byte.
 */
import { type Viewed, viewOf } from '../../../shared/bytes/view.ts'

/** So many bytes are searched before a native call is worth its cost. */
const NEAR = 256
const STRIDE_MAX = 64 * 1024

const { compare } = Buffer.prototype

/**
 * Position of the first bit equal to `bit` among bits `[from, to)` of the string that begins at `bytes[at]`;
 * -1 for none.
 */
export function findBit(bytes: Viewed, at: number, bit: 0 | 1, from: number, to: number): number {
  const flip = bit === 1 ? 0 : 0xff
  const last = to - 1
  let byte = from >>> 3
  const lastByte = last >>> 3
  // Bits before `from` must not match.
  let found = (bytes[at + byte]! ^ flip) & (0xff >>> (from & 7))
  if (found === 0 && byte < lastByte) {
    const view = viewOf(bytes)
    const word = bit === 1 ? 0 : -1
    const near = byte + 1 + NEAR
    byte = skip(view, at, byte + 1, Math.min(near, lastByte), word)
    if (byte === near)
      byte = skip(view, at, skipRepeats(bytes, at + near, at + lastByte) - at, lastByte, word)
    while (byte < lastByte && bytes[at + byte] === flip) byte++
    found = bytes[at + byte]! ^ flip
  }
  if (found === 0) return -1
  const position = byte * 8 + Math.clz32(found) - 24
  return position <= last ? position : -1
}

/**
 * The first byte from `from` on whose word differs from `word`, or where fewer than four bytes are left
 * before `to`.
 */
function skip(view: DataView, at: number, from: number, to: number, word: number): number {
  let byte = from
  while (byte + 4 <= to && view.getInt32(at + byte, true) === word) byte += 4
  return byte
}

/** Skips by memcmp what repeats the NEAR bytes before `from`, to within NEAR of a difference or of `to`. */
function skipRepeats(bytes: Uint8Array, from: number, to: number): number {
  for (let stride = STRIDE_MAX; stride >= NEAR;) {
    const end = from + stride
    if (end <= to && compare.call(bytes, bytes, from, end, from - NEAR, end - NEAR) === 0) from = end
    else stride >>= 2
  }
  return from
}
