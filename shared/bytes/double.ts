/**
 * Parses and formats doubles like Redis.
 *
 * Parsing follows getDoubleFromObject: strtod over the whole text, without leading spaces, nan, overflow to
 * infinity or underflow to zero. Formatting follows d2string of Redis 7.2: whole numbers up to 2^62 as
 * integers, all others through fpconv (`grisu.ts`), with digits that parse to the same double, rarely more
 * than necessary. Redis 7.0 printed `%.17g` instead, so 0.1 was 0.10000000000000001; `formatDouble17g` does
 * that.
 */
import { sameBytes } from './copy.ts'
import { writeGrisu } from './grisu.ts'
import { writeInteger } from './integer.ts'
import { bitLength, parseNumeral, roundShift } from './numeral.ts'
import { latin1, writeLatin1 } from './text.ts'

const ZERO = 0x30
const DOT = 0x2e
const MINUS = 0x2d
const PLUS = 0x2b
const INF = /* @__PURE__ */ Buffer.from('inf')
/** Splits a double into halves whose products are exact. */
const SPLITTER = 2 ** 27 + 1

/** Longer texts are refused, to limit the work; Redis has no such limit. */
const TEXT_LIMIT = 65536

/** Integers of up to this many digits are always exact. */
const EXACT_DIGITS = 15
/** Texts of up to this length are first parsed as digits without an exponent. */
const PLAIN_MAX = 64

/** The powers of ten that a double represents exactly. */
const POWERS_OF_TEN = Array.from({ length: 23 }, (_, i) => Number(`1e${i}`))

/**
 * The double in the text `bytes[off, off + len)`, or NaN when Redis would reply "not a valid float". Returns
 * infinity only for the text inf.
 */
export function parseDouble(bytes: Uint8Array, off: number, len: number): number {
  const end = off + len
  let i = off
  const negative = len > 0 && bytes[i] === MINUS
  if (negative) i++
  if (end - i > 0 && end - i <= PLAIN_MAX) {
    let mantissa = 0
    let rest = 0
    let dot = -1
    let seen = 0
    for (; i < end; i++) {
      const d = bytes[i]! - ZERO
      if (d >= 0 && d <= 9) {
        if (++seen <= EXACT_DIGITS) mantissa = mantissa * 10 + d
        else rest = rest * 10 + d
      } else if (bytes[i] === DOT && dot < 0) dot = i
      else break
    }
    if (i === end && seen > 0) {
      // Only digits and no exponent: certainly a number, and neither too large nor too small.
      if (seen >= POWERS_OF_TEN.length) return Number(latin1(bytes, off, len))
      const divisor = POWERS_OF_TEN[dot < 0 ? 0 : end - dot - 1]!
      // If mantissa and power of ten are exact, one division rounds correctly.
      const value =
        seen <= EXACT_DIGITS
          ? mantissa / divisor
          : quotient(mantissa, POWERS_OF_TEN[seen - EXACT_DIGITS]!, rest, divisor)
      if (Number.isNaN(value)) return Number(latin1(bytes, off, len))
      return negative ? -value : value
    }
  }
  const signed = negative || bytes[off] === PLUS
  if (len === (signed ? 4 : 3) && sameBytes(bytes, end - 3, INF, 0, 3)) return negative ? -Infinity : Infinity
  return parseAnyDouble(latin1(bytes, off, len))
}

/**
 * `(high * scale + low) / divisor` for whole numbers, correctly rounded; NaN when too near a tie to tell.
 * The remainder of the first division is exact, so only the correction has an error, of two roundings.
 */
function quotient(high: number, scale: number, low: number, divisor: number): number {
  const product = high * scale
  const estimate = product / divisor
  const remainder = product - estimate * divisor - productError(estimate, divisor)
  const correction = (remainder + (productError(high, scale) + low)) / divisor
  const value = estimate + correction * (1 + 1e-14)
  return value === estimate + correction * (1 - 1e-14) ? value : NaN
}

/** Exactly what rounding takes from `a * b` (Dekker's product). */
function productError(a: number, b: number): number {
  const aHigh = a * SPLITTER - (a * SPLITTER - a)
  const bHigh = b * SPLITTER - (b * SPLITTER - b)
  const aLow = a - aHigh
  const bLow = b - bHigh
  return aHigh * bHigh - a * b + aHigh * bLow + aLow * bHigh + aLow * bLow
}

function parseAnyDouble(text: string): number {
  if (text.length > TEXT_LIMIT) return NaN
  const numeral = parseNumeral(text)
  if (numeral === null) return NaN
  if (numeral.kind === 'infinity') return numeral.negative ? -Infinity : Infinity
  const value =
    numeral.kind === 'decimal' ? Math.abs(Number(text)) : binaryDouble(numeral.mantissa, numeral.exponent)
  if (value === Infinity || (value === 0 && numeral.mantissa !== 0n)) return NaN
  return numeral.negative ? -value : value
}

/** `mantissa * 2^exponent`, rounded to the nearest double, ties to even. */
function binaryDouble(mantissa: bigint, exponent: number): number {
  const bits = bitLength(mantissa)
  if (bits + exponent > 1024) return mantissa === 0n ? 0 : Infinity
  const lowest = Math.max(bits + exponent - 53, -1074)
  if (bits + exponent < lowest) return 0
  return Number(roundShift(mantissa, lowest - exponent)) * 2 ** lowest
}

/**
 * Half the range of a signed 64-bit integer: up to here whole doubles are printed as integers (double2ll).
 */
const INTEGER_LIMIT = 2 ** 62

/** The greatest length of `writeDouble`'s output, in bytes. */
export const DOUBLE_TEXT_MAX = 25

/**
 * Writes a double at `target[off]` like Redis 7.2: `3`, `0.1`, `-0`, `1e+30`, `inf`, `nan`. Returns the
 * offset after it.
 */
export function writeDouble(target: Uint8Array, off: number, n: number): number {
  if (Number.isSafeInteger(n)) {
    return Object.is(n, -0) ? writeLatin1(target, off, '-0') : writeInteger(target, off, n)
  }
  if (Number.isInteger(n) && n >= -INTEGER_LIMIT && n <= INTEGER_LIMIT) {
    return writeLatin1(target, off, String(BigInt(n)))
  }
  if (Number.isFinite(n)) return writeGrisu(target, off, n)
  return writeLatin1(target, off, Number.isNaN(n) ? 'nan' : n > 0 ? 'inf' : '-inf')
}

/**
 * Formats a non-negative double like C's `%.2f`, which rounds a tie to the even digit, while `toFixed` rounds
 * it up. Only odd eighths are ties, and the two differ only at .125 and .625.
 */
export function formatHundredths(n: number): string {
  return (n * 8) % 4 === 1 ? n.toFixed(3).slice(0, -1) : n.toFixed(2)
}

/** Formats a double like C's `%.17g`, as Redis 7.0 did in replies; infinities are `inf` and `-inf`. */
export function formatDouble17g(n: number): string {
  return formatDoubleG(n, 17)
}

/** Formats a double like C's `%.<precision>g`. */
export function formatDoubleG(n: number, precision: number): string {
  if (Number.isNaN(n)) return 'nan'
  if (n === Infinity) return 'inf'
  if (n === -Infinity) return '-inf'
  if (n === 0) return Object.is(n, -0) ? '-0' : '0'
  return layOutG(n < 0 ? '-' : '', ...significantDigits(Math.abs(n), precision))
}

/** The text of C's `%g` for as many significant digits as its precision, and their decimal exponent. */
export function layOutG(sign: string, digitText: string, exponent: number): string {
  const precision = digitText.length
  const trimmed = digitText.replace(/0+$/, '')
  if (exponent < -4 || exponent >= precision) {
    const fraction = trimmed.length > 1 ? `.${trimmed.slice(1)}` : ''
    const power = String(Math.abs(exponent)).padStart(2, '0')
    return `${sign}${trimmed[0]}${fraction}e${exponent < 0 ? '-' : '+'}${power}`
  }
  if (exponent < 0) return `${sign}0.${'0'.repeat(-exponent - 1)}${trimmed}`
  const whole = digitText.slice(0, exponent + 1)
  const fraction = trimmed.slice(exponent + 1)
  return sign + (fraction === '' ? whole : `${whole}.${fraction}`)
}

/**
 * Significant digits and decimal exponent of a positive double. Like C, rounds an exact tie to even;
 * JavaScript would round it up. 60 digits distinguish a tie from a near one.
 */
function significantDigits(n: number, count: number): [string, number] {
  // With more binary places, a number has too many digits to be a tie.
  const exact = Number.isInteger(n * 4 ** (count + 1)) ? n.toExponential(60) : ''
  const tie = /^5000*e/.test(exact.slice(count + 1)) && Number(exact[count === 1 ? 0 : count]) % 2 === 0
  const rounded = tie ? exact : n.toExponential(count - 1)
  const text = count === 1 ? rounded[0]! : rounded[0]! + rounded.slice(2, count + 1)
  return [text, Number(rounded.slice(rounded.indexOf('e') + 1))]
}
