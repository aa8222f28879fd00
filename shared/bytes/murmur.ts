/**
 * MurmurHash64A and MurmurHash2 by Austin Appleby, over bytes in place, little-endian on any machine: the
 * hashes of HyperLogLog, filters and sketches. 64 bits are computed as two 32-bit halves, because bigints
 * take ten times as long.
 */

const MULTIPLIER_HIGH = 0xc6a4a793
const MULTIPLIER_LOW = 0x5bd1e995
const LOW_UPPER = MULTIPLIER_LOW >>> 16
const LOW_LOWER = MULTIPLIER_LOW & 0xffff

/**
 * The upper half of (high, low) times the multiplier, modulo 2^64; the lower half is the product of the lower
 * halves.
 */
function upperProduct(high: number, low: number): number {
  const upper = low >>> 16
  const lower = low & 0xffff
  // The upper half of low * MULTIPLIER_LOW, from parts of 16 bits; each sum is below 2^32.
  const first = (Math.imul(upper, LOW_LOWER) + (Math.imul(lower, LOW_LOWER) >>> 16)) | 0
  const second = (Math.imul(lower, LOW_UPPER) + (first & 0xffff)) | 0
  const carried = (Math.imul(upper, LOW_UPPER) + (first >>> 16) + (second >>> 16)) | 0
  return (carried + Math.imul(high, MULTIPLIER_LOW) + Math.imul(low, MULTIPLIER_HIGH)) | 0
}

export class Murmur {
  /** The two halves of the last hash, as int32. */
  high: number
  low: number

  constructor() {
    this.high = 0
    this.low = 0
  }

  /** Hashes `bytes[off, off + len)` with the two halves of a seed. */
  hash(bytes: Uint8Array, off: number, len: number, seed: number, seedHigh = 0): void {
    let high = upperProduct(0, len) ^ seedHigh
    let low = Math.imul(len, MULTIPLIER_LOW) ^ seed
    let at = off
    for (const end = off + (len & ~7); at < end; at += 8) {
      let blockLow = word(bytes, at)
      let blockHigh = upperProduct(word(bytes, at + 4), blockLow)
      // Mixes the bits from the 47th on into the lower ones.
      blockLow = Math.imul(blockLow, MULTIPLIER_LOW) ^ (blockHigh >>> 15)
      blockHigh = upperProduct(blockHigh, blockLow)
      high ^= blockHigh
      low ^= Math.imul(blockLow, MULTIPLIER_LOW)
      high = upperProduct(high, low)
      low = Math.imul(low, MULTIPLIER_LOW)
    }
    const rest = len & 7
    if (rest > 0) {
      for (let i = 0; i < rest && i < 4; i++) low ^= bytes[at + i]! << (8 * i)
      for (let i = 4; i < rest; i++) high ^= bytes[at + i]! << (8 * (i - 4))
      high = upperProduct(high, low)
      low = Math.imul(low, MULTIPLIER_LOW)
    }
    low ^= high >>> 15
    high = upperProduct(high, low)
    low = Math.imul(low, MULTIPLIER_LOW)
    this.high = high
    this.low = low ^ (high >>> 15)
  }
}

/** MurmurHash2 of `bytes[off, off + len)`, as int32. */
export function murmur32(bytes: Uint8Array, off: number, len: number, seed: number): number {
  let hash = seed ^ len
  let at = off
  for (const end = off + (len & ~3); at < end; at += 4) {
    const block = Math.imul(word(bytes, at), MULTIPLIER_LOW)
    hash = Math.imul(hash, MULTIPLIER_LOW) ^ Math.imul(block ^ (block >>> 24), MULTIPLIER_LOW)
  }
  const rest = len & 3
  if (rest > 0) {
    for (let i = 0; i < rest; i++) hash ^= bytes[at + i]! << (8 * i)
    hash = Math.imul(hash, MULTIPLIER_LOW)
  }
  hash = Math.imul(hash ^ (hash >>> 13), MULTIPLIER_LOW)
  return hash ^ (hash >>> 15)
}

function word(bytes: Uint8Array, at: number): number {
  return bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)
}
