/**
 * The arithmetic of INCRBYFLOAT, HINCRBYFLOAT and AROP, and of the timeouts of blocking commands. Redis uses
 * C's long double, which on x86 is the x87 format: 64 bits of mantissa, 15 of exponent. All digits of the
 * results are visible to clients (0.1 + 0.2 is 0.3 there, not 0.30000000000000004), so the format is emulated
 * exactly, with BigInt: a value is `mantissa * 2^exponent` with at most 64 bits of mantissa, and each
 * operation rounds once, ties to even.
 *
 * There is no negative zero: Redis prints it as 0, and no sum shows a difference.
 */

import { layOutG } from './double.ts'
import { parseSafeInteger } from './integer.ts'
import { bitLength, EXPONENT_LIMIT, parseNumeral, roundShift } from './numeral.ts'
import { latin1 } from './text.ts'

const MANTISSA_BITS = 64
/** The exponent of the lowest bit of the format (denormals). */
const LOWEST_BIT = -16445
/** A value with this many bits before the binary point overflows. */
const OVERFLOW_BITS = 16384
/** Size of the buffer into which Redis reads the text, including the terminating zero. */
const TEXT_LIMIT = 5 * 1024
/** Number of decimals in the human-readable form. */
const FRACTION_DIGITS = 17
/** Number of significant digits in the other form. */
const SIGNIFICANT_DIGITS = 17
/** The longest text that `parsePlain` takes; two doubles hold its digits exactly, half each. */
const PLAIN_LENGTH = 30
const POWERS_OF_TEN = Array.from({ length: PLAIN_LENGTH }, (_, n) => 10n ** BigInt(n))
const POWERS_OF_FIVE = POWERS_OF_TEN.map((power, n) => Number(power >> BigInt(n)))
const MINUS = 0x2d
const POINT = 0x2e
const DIGIT_ZERO = 0x30

function powerOfTen(n: number): bigint {
  return n < PLAIN_LENGTH ? POWERS_OF_TEN[n]! : 10n ** BigInt(n)
}

/** A finite x87 number, or an infinity (then `mantissa` is +-1 and `exponent` Infinity). Immutable. */
export class LongDouble {
  readonly mantissa: bigint
  readonly exponent: number

  constructor(mantissa: bigint, exponent: number) {
    this.mantissa = mantissa
    this.exponent = exponent
  }
}

/** Rounds `magnitude * 2^exponent` (plus a little when `sticky`) to the format; null when it overflows. */
function round(magnitude: bigint, exponent: number, sticky: boolean, negative: boolean): LongDouble | null {
  const top = exponent + bitLength(magnitude)
  const lowest = Math.max(top - MANTISSA_BITS, LOWEST_BIT)
  let rounded = magnitude
  if (lowest > exponent) {
    rounded = roundShift(magnitude, lowest - exponent, sticky)
    exponent = lowest
  }
  // Rounding adds one bit at most.
  if (top >= OVERFLOW_BITS && bitLength(rounded) + exponent > OVERFLOW_BITS) return null
  return new LongDouble(negative ? -rounded : rounded, exponent)
}

function fromHex(mantissa: bigint, exponent: number, negative: boolean): LongDouble | null {
  const top = bitLength(mantissa) + exponent
  if (top > OVERFLOW_BITS || top < LOWEST_BIT) return null
  return round(mantissa, exponent, false, negative)
}

function fromDecimal(mantissa: bigint, exponent: number, negative: boolean): LongDouble | null {
  const bits = bitLength(mantissa)
  const top = bits * Math.log10(2) + exponent
  if (top > 4940 || top < -4960) return null
  if (exponent >= 0) return round(mantissa * powerOfTen(exponent), 0, false, negative)
  const divisor = powerOfTen(-exponent)
  // Two bits more than the mantissa has, and whether anything non-zero follows: enough to round once.
  const shift = Math.max(0, MANTISSA_BITS + 2 + bitLength(divisor) - bits)
  const scaled = mantissa << BigInt(shift)
  const quotient = scaled / divisor
  return round(quotient, -shift, quotient * divisor !== scaled, negative)
}

/** The usual form, `-12.345`, without a string and a regular expression; null for any other, and for zero. */
function parsePlain(bytes: Uint8Array, off: number, len: number): LongDouble | null {
  if (len > PLAIN_LENGTH) return null
  const negative = bytes[off] === MINUS
  const end = off + len
  let point = -1
  let high = 0
  let low = 0
  let lowDigits = -PLAIN_LENGTH / 2
  for (let at = negative ? off + 1 : off; at < end; at++) {
    const digit = bytes[at]! - DIGIT_ZERO
    if (bytes[at] === POINT && point < 0) point = at
    else if (digit < 0 || digit > 9) return null
    else if (lowDigits++ < 0) high = high * 10 + digit
    else low = low * 10 + digit
  }
  if (point < 0 || high + low === 0) return null
  // Halves, quarters and so on need no rounding.
  const decimals = end - point - 1
  if (lowDigits <= 0 && high % POWERS_OF_FIVE[decimals]! === 0) {
    return new LongDouble(BigInt((negative ? -high : high) / POWERS_OF_FIVE[decimals]!), 0 - decimals)
  }
  const mantissa = lowDigits > 0 ? BigInt(high) * powerOfTen(lowDigits) + BigInt(low) : BigInt(high)
  return fromDecimal(mantissa, 0 - decimals, negative)
}

/**
 * The number in the text `bytes[off, off + len)`, or null when Redis would reply "not a valid float": when
 * the text as a whole is not a number, is nan, has 5120 bytes or more, or is out of range or so small that it
 * would become zero.
 */
export function parseLongDouble(bytes: Uint8Array, off: number, len: number): LongDouble | null {
  const integer = parseSafeInteger(bytes, off, len)
  if (!Number.isNaN(integer)) return new LongDouble(BigInt(integer), 0)
  const plain = parsePlain(bytes, off, len)
  if (plain !== null) return plain
  if (len >= TEXT_LIMIT) return null
  const numeral = parseNumeral(latin1(bytes, off, len))
  if (numeral === null) return null
  const { kind, negative, mantissa, exponent } = numeral
  if (kind === 'infinity') return new LongDouble(negative ? -1n : 1n, Infinity)
  if (mantissa === 0n) return new LongDouble(0n, 0)
  if (Math.abs(exponent) === EXPONENT_LIMIT) return null
  const value =
    kind === 'hex' ? fromHex(mantissa, exponent, negative) : fromDecimal(mantissa, exponent, negative)
  return value === null || value.mantissa === 0n ? null : value
}

/** The sum, or null when it is nan or infinite ("increment would produce NaN or Infinity"). */
export function addLongDouble(a: LongDouble, b: LongDouble): LongDouble | null {
  if (a.exponent === Infinity || b.exponent === Infinity) return null
  const exponent = Math.min(a.exponent, b.exponent)
  const left = a.mantissa << BigInt(a.exponent - exponent)
  const right = b.mantissa << BigInt(b.exponent - exponent)
  const sum = left + right
  return round(sum < 0n ? -sum : sum, exponent, false, sum < 0n)
}

/** Negative, zero or positive when a is less than, equal to or greater than b. */
export function compareLongDouble(a: LongDouble, b: LongDouble): number {
  if (a.exponent === Infinity || b.exponent === Infinity) {
    const left = a.exponent === Infinity ? Number(a.mantissa) : 0
    const right = b.exponent === Infinity ? Number(b.mantissa) : 0
    return left - right
  }
  const exponent = Math.min(a.exponent, b.exponent)
  const left = a.mantissa << BigInt(a.exponent - exponent)
  const right = b.mantissa << BigInt(b.exponent - exponent)
  return left < right ? -1 : left > right ? 1 : 0
}

/**
 * The product with an integer, rounded by this arithmetic, and then rounded up to an integer; null when it is
 * infinite.
 */
export function ceilingOfProduct({ mantissa, exponent }: LongDouble, factor: bigint): bigint | null {
  if (exponent === Infinity) return null
  const exact = mantissa * factor
  const product = round(exact < 0n ? -exact : exact, exponent, false, exact < 0n)
  if (product === null) return null
  if (product.exponent >= 0) return product.mantissa << BigInt(product.exponent)
  return -(-product.mantissa >> BigInt(-product.exponent))
}

/**
 * Redis's human-readable form of a finite number: `%.17Lf` without trailing zeros, never with an exponent.
 */
export function formatLongDouble(value: LongDouble): string {
  // With up to nine digits and six binary places, the shortest text of the double is exact.
  if (value.exponent <= 0 && value.exponent >= -6) {
    const near = Number(value.mantissa) / (1 << -value.exponent)
    if (Math.abs(near) < 1e9) return String(near)
  }
  const negative = value.mantissa < 0n
  const magnitude = negative ? -value.mantissa : value.mantissa
  const sign = negative ? '-' : ''
  if (value.exponent >= 0) return sign + (magnitude << BigInt(value.exponent)).toString()
  const scaled = roundShift(magnitude * powerOfTen(FRACTION_DIGITS), -value.exponent)
  if (scaled === 0n) return '0'
  const text = scaled.toString().padStart(FRACTION_DIGITS + 1, '0')
  const point = text.length - FRACTION_DIGITS
  let end = text.length
  while (end > point && text.charCodeAt(end - 1) === DIGIT_ZERO) end--
  const whole = sign + text.slice(0, point)
  return end === point ? whole : `${whole}.${text.slice(point, end)}`
}

/** Formats a number like C's `%.17Lg`. */
export function formatLongDouble17g({ mantissa, exponent }: LongDouble): string {
  const sign = mantissa < 0n ? '-' : ''
  if (exponent === Infinity) return `${sign}inf`
  if (mantissa === 0n) return '0'
  const magnitude = mantissa < 0n ? -mantissa : mantissa
  const exact = String(exponent >= 0 ? magnitude << BigInt(exponent) : magnitude * 5n ** BigInt(-exponent))
  const kept = BigInt(exact.slice(0, SIGNIFICANT_DIGITS).padEnd(SIGNIFICANT_DIGITS, '0'))
  const rest = exact.slice(SIGNIFICANT_DIGITS)
  const roundsUp = /^50*$/.test(rest) ? kept % 2n === 1n : rest > '5'
  const rounded = String(roundsUp ? kept + 1n : kept)
  const power = exact.length - 1 + Math.min(exponent, 0) + rounded.length - SIGNIFICANT_DIGITS
  return layOutG(sign, rounded.slice(0, SIGNIFICANT_DIGITS), power)
}

/** The exact value of a finite double. */
export function longDoubleOf(n: number): LongDouble {
  let exponent = 0
  for (; !Number.isInteger(n); exponent -= 16) n *= 2 ** 16
  return new LongDouble(BigInt(n), exponent)
}
