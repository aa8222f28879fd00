/**
 * XXH3 with a 128-bit result and no seed (Yann Collet, xxHash 0.8), for inputs of at least four bytes: the
 * hash of XADD IDMPAUTO. The stripes of long inputs are those of the 64-bit variant.
 */
import { type Viewed, viewOf } from './view.ts'
import { secret, Xxh3 } from './xxh3.ts'

const PRIME_1 = 0x9e3779b185ebca87n
const PRIME_2 = 0xc2b2ae3d27d4eb4fn
const PRIME_4 = 0x85ebca77c2b2ae63n
const PRIME32_2 = 0x85ebca77n
/** Offsets in the secret: the keys for the last round of up to 240 bytes, and for the second merge. */
const LAST_ROUND_AT = 103
const MERGE_HIGH_AT = 117

const stripes = new Xxh3()
const swapping = new DataView(new ArrayBuffer(8))

export class Xxh128 {
  /** The two halves of the last hash, unsigned. */
  high = 0n
  low = 0n

  /** Hashes `bytes[0, len)`. */
  hash(bytes: Viewed, len: number): void {
    const view = viewOf(bytes)
    if (len > 240) this.long(bytes, len)
    else if (len > 16) this.rounds(view, len)
    else if (len > 8) this.upTo16(view, len)
    else this.upTo8(view, len)
  }

  private upTo8(view: DataView, len: number): void {
    const input = BigInt(view.getUint32(0, true)) | (BigInt(view.getUint32(len - 4, true)) << 32n)
    const product = (input ^ word(secret, 16) ^ word(secret, 24)) * (PRIME_1 + BigInt(len << 2))
    const high = u64((product >> 64n) + (product << 1n))
    let low = u64(product) ^ (high >> 3n)
    low = u64((low ^ (low >> 35n)) * 0x9fb21c651e98df25n)
    this.low = low ^ (low >> 28n)
    this.high = avalanche(high)
  }

  private upTo16(view: DataView, len: number): void {
    const last = word(view, len - 8)
    const first = (word(view, 0) ^ last ^ word(secret, 32) ^ word(secret, 40)) * PRIME_1
    const keyed = last ^ word(secret, 48) ^ word(secret, 56)
    const high = u64((first >> 64n) + keyed + BigInt.asUintN(32, keyed) * (PRIME32_2 - 1n))
    swapping.setBigUint64(0, high)
    const second = (u64(first + (BigInt(len - 1) << 54n)) ^ word(swapping, 0)) * PRIME_2
    this.low = avalanche(u64(second))
    this.high = avalanche(u64((second >> 64n) + high * PRIME_2))
  }

  /** From 17 to 240 bytes, 32 at a time. */
  private rounds(view: DataView, len: number): void {
    this.low = u64(BigInt(len) * PRIME_1)
    this.high = 0n
    if (len <= 128) {
      for (let i = (len - 1) >> 5; i >= 0; i--) this.round(view, 16 * i, len - 16 * (i + 1), 32 * i)
    } else {
      for (let at = 0; at < 128; at += 32) this.round(view, at, at + 16, at)
      this.low = avalanche(this.low)
      this.high = avalanche(this.high)
      for (let at = 128; at + 32 <= len; at += 32) this.round(view, at, at + 16, at - 128 + 3)
      this.round(view, len - 16, len - 32, LAST_ROUND_AT)
    }
    const { low, high } = this
    this.low = avalanche(u64(low + high))
    this.high = u64(-avalanche(u64(low * PRIME_1 + high * PRIME_4 + BigInt(len) * PRIME_2)))
  }

  /** Mixes the 16 bytes at `a` and those at `b` with the secret's 32 bytes at `key`. */
  private round(view: DataView, a: number, b: number, key: number): void {
    this.low = u64(this.low + mix(view, a, key)) ^ u64(word(view, b) + word(view, b + 8))
    this.high = u64(this.high + mix(view, b, key + 16)) ^ u64(word(view, a) + word(view, a + 8))
  }

  private long(bytes: Viewed, len: number): void {
    stripes.hash(bytes, 0, len)
    this.low = resultOf(stripes)
    const start = ~(BigInt(len) * PRIME_2)
    stripes.high = Number(BigInt.asIntN(32, start >> 32n))
    stripes.low = Number(BigInt.asIntN(32, start))
    stripes.merge(MERGE_HIGH_AT)
    this.high = resultOf(stripes)
  }
}

function resultOf({ high, low }: Xxh3): bigint {
  return (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0)
}

function u64(n: bigint): bigint {
  return BigInt.asUintN(64, n)
}

function word(view: DataView, at: number): bigint {
  return view.getBigUint64(at, true)
}

/** The 128-bit product of two keyed words, its halves combined by exclusive or. */
function mix(view: DataView, at: number, key: number): bigint {
  const product = (word(view, at) ^ word(secret, key)) * (word(view, at + 8) ^ word(secret, key + 8))
  return u64(product) ^ (product >> 64n)
}

function avalanche(n: bigint): bigint {
  const product = u64((n ^ (n >> 37n)) * 0x165667919e3779f9n)
  return product ^ (product >> 32n)
}
