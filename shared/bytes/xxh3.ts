/**
 * XXH3 with a 64-bit result and no seed (Yann Collet, xxHash 0.8): the hash of DIGEST,
 * IFDEQ and IFDNE. Its 64-bit words are computed as two 32-bit halves, because bigints take ten times as
 * long.
 */
import { type Viewed, viewOf } from './view.ts'
import { Xxh3Lanes } from './xxh3-lanes.ts'

/** The default secret of 192 bytes, which is mixed with the input. */
const SECRET_TEXT =
  'b8fe6c3923a44bbe7c01812cf721ad1cded46de9839097db7240a4a4b7b3671fcb79e64eccc0e578825ad07dccff7221' +
  'b8084674f743248ee03590e6813a264c3c2852bb91c300cb88d0658b1b532ea371644897a20df94e3819ef46a9deacd8' +
  'a8fa763fe39c343ff9dcbbc7c70b4f1d8a51e04bcdb45931c89f7ec9d9787364eac5ac8334d3ebc3c581a0fffa1363eb' +
  '170ddd51b7f0da49d316552629d4689e2b16be587d47a1fc8ff8b8d17ad031ce45cb3a8f95160428afd7fbcabb4b407e'

export const secret = viewOf(Buffer.from(SECRET_TEXT, 'hex'))

/** The offset in the secret of the keys for merging. */
const MERGE_AT = 11

const PRIME_HIGH = 0x9e3779b1
const PRIME_LOW = 0x85ebca87

/** One for all hashers, because each WebAssembly memory reserves gigabytes of addresses. */
let lanes: Xxh3Lanes | null = null

export class Xxh3 {
  /** The two halves of the last hash, as int32. */
  high: number
  low: number
  private view: DataView

  constructor() {
    this.high = 0
    this.low = 0
    this.view = secret
  }

  /** Hashes `bytes[off, off + len)`. */
  hash(bytes: Viewed, off: number, len: number): void {
    this.view = viewOf(bytes)
    this.high = 0
    this.low = 0
    if (len > 240) this.long(bytes, off, len)
    else if (len > 128) this.middle(off, len)
    else if (len > 16) this.upTo128(off, len)
    else if (len > 8) this.upTo16(off, len)
    else if (len > 3) this.upTo8(off, len)
    else if (len > 0) this.upTo3(off, len)
    else this.none()
    // A view of our own buffer keeps no other memory alive.
    this.view = secret
  }

  private none(): void {
    this.low = secret.getInt32(56, true) ^ secret.getInt32(64, true)
    this.high = secret.getInt32(60, true) ^ secret.getInt32(68, true)
    this.finishShort()
  }

  private upTo3(off: number, len: number): void {
    const { view } = this
    const first = view.getUint8(off)
    const middle = view.getUint8(off + (len >> 1))
    const last = view.getUint8(off + len - 1)
    const combined = (first << 16) | (middle << 24) | last | (len << 8)
    this.low = combined ^ secret.getInt32(0, true) ^ secret.getInt32(4, true)
    this.finishShort()
  }

  private upTo8(off: number, len: number): void {
    const high = this.view.getInt32(off, true) ^ secret.getInt32(12, true) ^ secret.getInt32(20, true)
    const low = this.view.getInt32(off + len - 4, true) ^ secret.getInt32(8, true) ^ secret.getInt32(16, true)
    // Rotations by 49 and by 24.
    this.low = low ^ ((high << 17) | (low >>> 15)) ^ ((low << 24) | (high >>> 8))
    this.high = high ^ ((low << 17) | (high >>> 15)) ^ ((high << 24) | (low >>> 8))
    this.times(0x9fb21c65, 0x1e98df25)
    // A shift by 35. Adding the length cannot carry, because the other summand has only 29 bits.
    this.low ^= (this.high >>> 3) + len
    this.times(0x9fb21c65, 0x1e98df25)
    this.low ^= (this.low >>> 28) | (this.high << 4)
    this.high ^= this.high >>> 28
  }

  private upTo16(off: number, len: number): void {
    const { view } = this
    const end = off + len - 8
    const aLow = view.getInt32(off, true) ^ secret.getInt32(24, true) ^ secret.getInt32(32, true)
    const aHigh = view.getInt32(off + 4, true) ^ secret.getInt32(28, true) ^ secret.getInt32(36, true)
    const bLow = view.getInt32(end, true) ^ secret.getInt32(40, true) ^ secret.getInt32(48, true)
    const bHigh = view.getInt32(end + 4, true) ^ secret.getInt32(44, true) ^ secret.getInt32(52, true)
    this.low = len
    this.add(swapped(aLow), swapped(aHigh))
    this.add(bHigh, bLow)
    this.addProduct(aHigh, aLow, bHigh, bLow)
    this.finish()
  }

  private upTo128(off: number, len: number): void {
    this.begin(len)
    const end = off + len
    for (let i = (len - 1) >> 5; i >= 0; i--) {
      this.mix(off + 16 * i, 32 * i)
      this.mix(end - 16 * (i + 1), 32 * i + 16)
    }
    this.finish()
  }

  private middle(off: number, len: number): void {
    this.begin(len)
    const rounds = len >> 4
    for (let i = 0; i < 8; i++) this.mix(off + 16 * i, 16 * i)
    this.finish()
    for (let i = 8; i < rounds; i++) this.mix(off + 16 * i, 16 * (i - 8) + 3)
    this.mix(off + len - 16, 119)
    this.finish()
  }

  private long(bytes: Viewed, off: number, len: number): void {
    lanes ??= new Xxh3Lanes(Buffer.from(SECRET_TEXT, 'hex'))
    lanes.take(bytes, off, len)
    this.begin(len)
    this.merge(MERGE_AT)
  }

  /**
   * Adds the lanes of the last hash of more than 240 bytes to the result, with the secret's bytes from
   * `keyAt` on, and finishes it. The upper half of the 128-bit variant is a second merge.
   */
  merge(keyAt: number): void {
    this.view = lanes!.bytes.view
    for (let at = 0; at < 64; at += 16) this.mix(at, keyAt + at)
    this.finish()
  }

  /** Initialises the result with the length times a prime. */
  private begin(len: number): void {
    this.high = 0
    this.low = len
    this.times(PRIME_HIGH, PRIME_LOW)
  }

  /** Adds 16 bytes, combined with the secret's bytes at `key`. */
  private mix(at: number, key: number): void {
    const { view } = this
    this.addProduct(
      view.getInt32(at + 4, true) ^ secret.getInt32(key + 4, true),
      view.getInt32(at, true) ^ secret.getInt32(key, true),
      view.getInt32(at + 12, true) ^ secret.getInt32(key + 12, true),
      view.getInt32(at + 8, true) ^ secret.getInt32(key + 8, true),
    )
  }

  private add(high: number, low: number): void {
    const sum = (this.low + low) | 0
    this.high = (this.high + high + carry(sum, low)) | 0
    this.low = sum
  }

  /** Multiplies the result, modulo 2^64. */
  private times(high: number, low: number): void {
    this.high = (upperProduct(this.low, low) + Math.imul(this.high, low) + Math.imul(this.low, high)) | 0
    this.low = Math.imul(this.low, low)
  }

  /** Adds the 128-bit product of a and b, its two halves combined by exclusive or. */
  private addProduct(aHigh: number, aLow: number, bHigh: number, bLow: number): void {
    const cross = Math.imul(aHigh, bLow)
    const other = Math.imul(aLow, bHigh)
    // Each sum of halves is below 2^34: exact, and the part above 32 bits is the carry.
    const second = (upperProduct(aLow, bLow) >>> 0) + (cross >>> 0) + (other >>> 0)
    const third =
      (upperProduct(aHigh, bLow) >>> 0) +
      (upperProduct(aLow, bHigh) >>> 0) +
      (Math.imul(aHigh, bHigh) >>> 0) +
      Math.floor(second / 2 ** 32)
    const fourth = (upperProduct(aHigh, bHigh) >>> 0) + Math.floor(third / 2 ** 32)
    this.add((second ^ fourth) | 0, (Math.imul(aLow, bLow) ^ third) | 0)
  }

  /** XXH3's avalanche: shifts by 37 and by 32 around a product. */
  private finish(): void {
    this.low ^= this.high >>> 5
    this.times(0x16566791, 0x9e3779f9)
    this.low ^= this.high
  }

  /** XXH64's avalanche, for up to three bytes. */
  private finishShort(): void {
    this.low ^= this.high >>> 1
    this.times(0xc2b2ae3d, 0x27d4eb4f)
    this.low ^= (this.low >>> 29) | (this.high << 3)
    this.high ^= this.high >>> 29
    this.times(0x165667b1, 0x9e3779f9)
    this.low ^= this.high
  }
}

/** The upper half of the product of two unsigned words. */
function upperProduct(a: number, b: number): number {
  const aUpper = a >>> 16
  const aLower = a & 0xffff
  const bUpper = b >>> 16
  const bLower = b & 0xffff
  // From parts of 16 bits; each sum is below 2^32.
  const first = (Math.imul(aUpper, bLower) + (Math.imul(aLower, bLower) >>> 16)) | 0
  const second = (Math.imul(aLower, bUpper) + (first & 0xffff)) | 0
  return (Math.imul(aUpper, bUpper) + (first >>> 16) + (second >>> 16)) | 0
}

/** 1 if the sum of `part` and another unsigned word has exceeded 32 bits. */
function carry(sum: number, part: number): number {
  return sum >>> 0 < part >>> 0 ? 1 : 0
}

/** The word with its bytes reversed. */
function swapped(word: number): number {
  return (word << 24) | ((word & 0xff00) << 8) | ((word >>> 8) & 0xff00) | (word >>> 24)
}
