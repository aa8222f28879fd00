/** The value of a sample as text, in requests and in RESP2. Both differ from Redis's other doubles. */
import { parseDouble } from '../../../shared/bytes/double.ts'
import { digits, writeDigits, writeInteger } from '../../../shared/bytes/integer.ts'
import { latin1, writeLatin1 } from '../../../shared/bytes/text.ts'

const ZERO = 0x30
const NINE = 0x39
const DOT = 0x2e
const MINUS = 0x2d
const LETTER_E = 0x45

const NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/
const NAN = /^[+-]?nan$/i
const PLAIN_MAX = 32

/** What `parseValue` returns for a text that is no value. No text stands for it. */
export const NO_VALUE: number = Number.POSITIVE_INFINITY

/** A finite number as JSON has it, or `nan`. */
export function parseValue(bytes: Uint8Array, off: number, len: number): number {
  if (len <= PLAIN_MAX && isPlainDecimal(bytes, off, off + len)) return parseDouble(bytes, off, len)
  const text = latin1(bytes, off, len)
  if (NAN.test(text)) return Number.NaN
  const value = NUMBER.test(text) ? Number(text) : NO_VALUE
  return Number.isFinite(value) ? value : NO_VALUE
}

function isPlainDecimal(bytes: Uint8Array, off: number, end: number): boolean {
  const first = off < end && bytes[off] === MINUS ? off + 1 : off
  let point = end
  for (let i = first; i < end; i++) {
    const byte = bytes[i]!
    if (byte === DOT && point === end) point = i
    else if (byte < ZERO || byte > NINE) return false
  }
  return point > first && point !== end - 1 && (bytes[first] !== ZERO || point === first + 1)
}

export const VALUE_TEXT_MAX = 25

/** From here on, doubles are whole numbers. */
const WHOLE_FROM = 2 ** 52
const MILLION = 1e6

/**
 * Writes the fewest digits that stand for the value, and returns the offset after them. A number below 1 has
 * an exponent (`2.5E-1`), and so has a huge one that would end in zeros.
 */
export function writeValue(target: Uint8Array, off: number, value: number): number {
  if (Number.isNaN(value)) return writeLatin1(target, off, 'NaN')
  let at = off
  if (value < 0 || Object.is(value, -0)) target[at++] = MINUS
  const size = Math.abs(value)
  if (size < WHOLE_FROM && Math.floor(size) === size) return writeInteger(target, at, size)
  const millionths = Math.floor(size * MILLION + 0.5)
  // Two decimals of up to fifteen digits are never the same double.
  if (size < 1e9 && millionths / MILLION === size) {
    const whole = size | 0
    return writeShort(target, at, whole, (millionths - whole * MILLION) | 0)
  }
  const text = String(size)
  const isPlain = size >= 1 && size < 1e17 && !text.endsWith('0')
  return writeLatin1(target, at, isPlain ? text : size.toExponential().replace(/e\+?/, 'E'))
}

function writeShort(target: Uint8Array, off: number, whole: number, millionths: number): number {
  let fraction = millionths
  let places = 6
  for (; fraction % 10 === 0; places--) fraction = (fraction / 10) | 0
  if (whole > 0) {
    const point = writeInteger(target, off, whole)
    target[point] = DOT
    writeDigits(target, point + 1 + places, fraction, places)
    return point + 1 + places
  }
  const width = digits(fraction)
  writeDigits(target, off + 1 + width, fraction, width)
  target[off] = target[off + 1]!
  target[off + 1] = DOT
  const end = width === 1 ? off + 1 : off + 1 + width
  target[end] = LETTER_E
  target[end + 1] = MINUS
  target[end + 2] = ZERO + places - width + 1
  return end + 3
}
