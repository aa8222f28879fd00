/**
 * Compresses samples as in "Gorilla: A Fast, Scalable, In-Memory Time Series Database" (Pelkonen et al., VLDB
 * 2015), with the bits of Redis's variant, so that RDB holds a chunk unchanged. Bits fill each word from its
 * low end. The first sample is not among them; each other one is a time and a value:
 *
 *   time    n ones, a zero unless n is 6, and the change of the interval between samples in WIDTHS[n] bits
 *   value   0                                     as before
 *           1 0 window                            the bits that differ, in the same window as last time
 *           1 1 leading:5 (width - 1):6 window    ... in a new one, which begins after `leading` bits
 *
 * A value's 64 bits are two int32s, `high` and `low`. `leading` is below 32, so a window always begins in
 * `high`. Shifts count modulo 32.
 */
import type { Samples } from './samples.ts'

const WIDTHS = Int32Array.of(0, 5, 8, 11, 15, 32, 64)
const WIDEST = 6
const WINDOW_HEAD_BITS = 11
const LEADING_MAX = 31
const TWO32 = 2 ** 32

/** No sample takes more. */
export const SAMPLE_BYTES_MAX = 19

/** The state after some samples: all that is needed to write or read the next one. */
export class Gorilla {
  count = 0
  bits = 0
  time = 0
  interval = 0
  high = 0
  low = 0
  /** The bits before and after the window. */
  leading = 32
  trailing = 32

  /** The state after a first sample. */
  begin(time: number, high: number, low: number): void {
    this.count = 1
    this.bits = 0
    this.time = time
    this.interval = 0
    this.high = high
    this.low = low
    this.leading = this.trailing = 32
  }

  copy(other: Gorilla): void {
    this.count = other.count
    this.bits = other.bits
    this.time = other.time
    this.interval = other.interval
    this.high = other.high
    this.low = other.low
    this.leading = other.leading
    this.trailing = other.trailing
  }

  /**
   * Adds a sample to the bits that begin at `words[base]`, and are followed by zeros. False, and nothing
   * changes, if there would be more than `bitsMax`.
   */
  write(words: Int32Array, base: number, bitsMax: number, time: number, high: number, low: number): boolean {
    const interval = time - this.time
    const change = interval - this.interval
    const ones = onesFor(change)
    const timeBits = Math.min(ones + 1, WIDEST) + WIDTHS[ones]!
    const xorHigh = high ^ this.high
    const xorLow = low ^ this.low
    const isSame = (xorHigh | xorLow) === 0
    const leading = Math.min(Math.clz32(xorHigh), LEADING_MAX)
    const trailing = xorLow !== 0 ? trailingZeros(xorLow) : 32 + trailingZeros(xorHigh)
    const spare = leading - this.leading + trailing - this.trailing
    const reuses = leading >= this.leading && trailing >= this.trailing && spare < WINDOW_HEAD_BITS
    const width = 64 - leading - trailing + (reuses ? spare : 0)
    const valueBits = isSame ? 1 : 2 + (reuses ? 0 : WINDOW_HEAD_BITS) + width
    if (this.bits + timeBits + valueBits > bitsMax) return false

    if (ones !== 0) writeChange(words, base, this.bits, ones, change)
    const at = this.bits + timeBits
    if (!isSame) {
      if (reuses) put(words, base, at, 0b01, 2)
      else {
        put(words, base, at, 0b11 | (leading << 2) | ((width - 1) << 7), 2 + WINDOW_HEAD_BITS)
        this.leading = leading
        this.trailing = trailing
      }
      writeWindow(words, base, at + valueBits - width, xorHigh, xorLow, this.trailing, width)
    }
    this.count++
    this.bits = at + valueBits
    this.time = time
    this.interval = interval
    this.high = high
    this.low = low
    return true
  }

  /**
   * Adds the next samples to `out`, until `count` is `total` or the next one is later than `to`. An
   * impossible window ends it early. It is one long function, so that the state stays in registers.
   */
  read(words: Int32Array, base: number, total: number, to: number, out: Samples): void {
    const { times, halves } = out
    let { count, bits, time, interval, high, low, leading, trailing } = this
    let n = out.count
    for (; count < total; count++) {
      let head = peek(words, base, bits)
      let at = bits + 1
      let next = interval
      if ((head & 1) === 0) head >>= 1
      else {
        const ones = trailingZeros(~head | (1 << WIDEST))
        const width = WIDTHS[ones]!
        at = bits + Math.min(ones + 1, WIDEST)
        if (width < 32) next += (head << (31 - ones - width)) >> (32 - width)
        else if (width === 32) next += peek(words, base, at)
        else next += (peek(words, base, at) >>> 0) + peek(words, base, at + 32) * TWO32
        at += width
        head = peek(words, base, at)
      }
      if (time + next > to) break
      at++
      if ((head & 1) !== 0) {
        at++
        if ((head & 2) !== 0) {
          const after = 63 - ((head >> 2) & 31) - ((head >> 7) & 63)
          if (after < 0) break
          leading = (head >> 2) & 31
          trailing = after
          at += WINDOW_HEAD_BITS
        } else if (leading > LEADING_MAX) break
        if (trailing >= 32) high ^= (peek(words, base, at) << trailing) & (-1 >>> leading)
        else {
          low ^= peek(words, base, at) << trailing
          high ^= peek(words, base, at + 32 - trailing) & (-1 >>> leading)
        }
        at += 64 - leading - trailing
      }
      bits = at
      interval = next
      time += next
      times[n] = time
      halves[2 * n] = low
      halves[2 * n + 1] = high
      n++
    }
    out.count = n
    this.count = count
    this.bits = bits
    this.time = time
    this.interval = interval
    this.high = high
    this.low = low
    this.leading = leading
    this.trailing = trailing
  }
}

function trailingZeros(n: number): number {
  return 31 - Math.clz32(n & -n)
}

/** The index of the least of WIDTHS that holds a signed number. */
function onesFor(change: number): number {
  if (change === 0) return 0
  const small = change | 0
  if (small !== change) return WIDEST
  const width = 33 - Math.clz32(small ^ (small >> 31))
  let ones = 1
  while (WIDTHS[ones]! < width) ones++
  return ones
}

function writeChange(words: Int32Array, base: number, at: number, ones: number, change: number): void {
  put(words, base, at, -1, ones)
  if (ones < WIDEST) put(words, base, at + ones + 1, change | 0, WIDTHS[ones]!)
  else {
    put(words, base, at + WIDEST, change | 0, 32)
    put(words, base, at + WIDEST + 32, Math.floor(change / TWO32), 32)
  }
}

function writeWindow(
  words: Int32Array,
  base: number,
  at: number,
  high: number,
  low: number,
  trailing: number,
  width: number,
): void {
  if (trailing >= 32) put(words, base, at, high >> trailing, width)
  else {
    put(words, base, at, low >> trailing, 32 - trailing)
    put(words, base, at + 32 - trailing, high, width + trailing - 32)
  }
}

/** Writes the lowest 1 to 32 bits of `value`. */
function put(words: Int32Array, base: number, at: number, value: number, width: number): void {
  const bits = value & ((-1 >>> (32 - width)) | 0)
  const w = base + (at >> 5)
  const shift = at & 31
  words[w]! |= bits << shift
  if (shift + width > 32) words[w + 1]! |= bits >>> (32 - shift)
}

/** The next 32 bits. Those beyond the last sample may be another block's. */
function peek(words: Int32Array, base: number, at: number): number {
  const w = base + (at >> 5)
  const shift = at & 31
  return (words[w]! >>> shift) | ((words[w + 1]! << 1) << (31 - shift))
}
