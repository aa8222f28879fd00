/** Reads what ranks a suggestion from its bytes, so that those which lose cost no strings. */
import type { SortedSets } from '../../values/sorted-set/sorted-set.ts'

const ZERO = 0x30
const POINT = 0x2e

export class Glance {
  foldedBytes = 0
  /** Of the text, in units of UTF-16. */
  length = 0
  weight = 0
  age = 0
  private at = 0

  /** False for what is rare: a weight with a sign or an exponent, or a text that may not be UTF-8. */
  read({ bytes, off, len }: SortedSets['element']): boolean {
    const end = off + len
    let at = off
    // Folding has made U+FFFD of what is malformed.
    for (; at < end && bytes[at] !== 0; at++) if (bytes[at] === 0xef) return false
    this.foldedBytes = at - off
    let length = 0
    for (at++; at < end && bytes[at] !== 0; at++)
      if ((bytes[at]! & 0xc0) !== 0x80) length += bytes[at]! < 0xf0 ? 1 : 2
    this.length = length
    this.at = at
    // It was a float of 32 bits, so this undoes the errors of rounding.
    this.weight = Math.fround(this.decimal(bytes, end))
    this.age = this.decimal(bytes, end)
    return !Number.isNaN(this.weight + this.age)
  }

  /** From one NUL to the next. */
  private decimal(bytes: Uint8Array, end: number): number {
    let digits = 0
    let scale = 0
    while (++this.at < end && bytes[this.at] !== 0) {
      const byte = bytes[this.at]!
      scale *= 10
      if (byte === POINT) scale = 1
      else if (byte < ZERO || byte > ZERO + 9) return Number.NaN
      else digits = 10 * digits + (byte - ZERO)
    }
    return digits / (scale || 1)
  }
}
