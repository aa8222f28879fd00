/**
 * Redis keeps some decimals as doubles: those that it prints as they were written, if the two lowest bits are
 * zero. They are texts here, but have a form of their own in RDB, and AROP takes them with a double's
 * precision.
 */
import { sameBytes } from '../../../shared/bytes/copy.ts'
import { DOUBLE_TEXT_MAX, parseDouble, writeDouble } from '../../../shared/bytes/double.ts'
import { viewedBuffer } from '../../../shared/bytes/view.ts'
import type { Slice } from '../slice.ts'

const MINUS = 0x2d
const POINT = 0x2e
const ZERO = 0x30
const NINE = 0x39
/** Room for `.0`. */
const TEXT_MAX = DOUBLE_TEXT_MAX + 2

const printed = viewedBuffer(TEXT_MAX)
const bits = new DataView(new ArrayBuffer(8))

/** The double that Redis keeps for a text; NaN if it keeps the text. */
export function compactDouble({ bytes, off, len }: Slice): number {
  if (len > TEXT_MAX) return NaN
  let points = 0
  for (let at = bytes[off] === MINUS ? off + 1 : off; at < off + len; at++) {
    if (bytes[at] === POINT) points++
    else if (bytes[at]! < ZERO || bytes[at]! > NINE) return NaN
  }
  if (points !== 1) return NaN
  const n = parseDouble(bytes, off, len)
  bits.setFloat64(0, n, true)
  if (Number.isNaN(n) || (bits.getUint8(0) & 3) !== 0) return NaN
  return print(n) === len && sameBytes(printed, 0, bytes, off, len) ? n : NaN
}

/** Makes `text` refer to the element that such a double stands for, until the next call. */
export function spellDouble(n: number, text: Slice): Slice {
  text.set(printed, 0, print(n))
  return text
}

function print(n: number): number {
  let len = writeDouble(printed, 0, n)
  for (let at = n < 0 || Object.is(n, -0) ? 1 : 0; at < len; at++)
    if (printed[at]! < ZERO || printed[at]! > NINE) return len
  printed[len++] = POINT
  printed[len++] = ZERO
  return len
}
