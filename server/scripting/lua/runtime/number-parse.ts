/** Reads numbers as C's strtod does, and converts them to C's integers as an x86-64 processor does. */
import { spend } from './machine.ts'
import type { Value } from './values.ts'

const DECIMAL = /(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?/iy
const HEXADECIMAL = /0x(?=\.?[\da-f])([\da-f]*)\.?([\da-f]*)(?:p([-+]?\d+))?/iy
const WORD = /inf(?:inity)?|nan(?:\(\w*\))?/iy
/** Digits that a double always holds. */
const EXACT_DIGITS = 15
const TENS = Array.from({ length: EXACT_DIGITS + 1 }, (_, i) => Number(`1e${i}`))

/** Where the number ends that `scanNumber` has read; where it should have begun if there was none. */
export const scanned = { end: 0 }

export function isBlank(code: number): boolean {
  return code === 32 || (code >= 9 && code <= 13)
}

function codeAt(text: string, at: number): number {
  return at < text.length ? text.charCodeAt(at) : 0
}

/** `n * 2^exponent`, also where that power alone is no double. */
export function timesPowerOfTwo(n: number, exponent: number): number {
  const bounded = Math.max(-2200, Math.min(2200, exponent))
  const third = Math.trunc(bounded / 3)
  return n * 2 ** third * 2 ** third * 2 ** (bounded - 2 * third)
}

function hexadecimal([, whole, fraction, power]: RegExpExecArray): number {
  const digits = (whole! + fraction!).replace(/^0+/, '')
  // Of further digits it only matters for the rounding whether all are zero.
  const kept = digits.length <= 17 ? digits : digits.slice(0, 16) + (/[^0]/.test(digits.slice(16)) ? 1 : 0)
  const exponent = 4 * (digits.length - kept.length - fraction!.length) + Number(power ?? 0)
  return timesPowerOfTwo(Number(BigInt(`0x0${kept}`)), exponent)
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at
  const found = pattern.exec(text)
  if (found !== null) scanned.end = pattern.lastIndex
  return found
}

function scanUnsigned(text: string, from: number): number {
  let at = from
  let digits = 0
  let point = -1
  let n = 0
  let code = codeAt(text, at)
  for (; digits <= EXACT_DIGITS; code = codeAt(text, ++at)) {
    if (code >= 48 && code <= 57) {
      n = n * 10 + (code - 48)
      digits++
    } else if (code === 46 && point < 0) point = digits
    else break
  }
  const letter = code | 32
  if (digits > 0 && digits <= EXACT_DIGITS && letter !== 101 && letter !== 120) {
    scanned.end = at
    return point < 0 ? n : n / TENS[digits - point]!
  }
  const hex = letter === 120 ? matchAt(HEXADECIMAL, text, from) : null
  if (hex !== null) return hexadecimal(hex)
  const decimal = matchAt(DECIMAL, text, from)
  if (decimal !== null) return Number(decimal[0])
  return /^i/i.test(matchAt(WORD, text, from)?.[0] ?? '') ? Number.POSITIVE_INFINITY : Number.NaN
}

/** Reads the longest number that begins at an offset; see `scanned`. */
export function scanNumber(text: string, from: number): number {
  const sign = codeAt(text, from)
  scanned.end = from
  if (sign === 45) return -scanUnsigned(text, from + 1)
  return scanUnsigned(text, sign === 43 ? from + 1 : from)
}

/** The number that a string is, with blanks around it and anything after a zero byte; or null. */
export function parseNumber(text: string): number | null {
  spend(text.length >> 2)
  let from = 0
  while (isBlank(codeAt(text, from))) from++
  const n = scanNumber(text, from)
  let { end } = scanned
  if (end === from) return null
  while (isBlank(codeAt(text, end))) end++
  return codeAt(text, end) === 0 ? n : null
}

/** A number, or a string as a number; else null. */
export function toNumber(value: Value | undefined): number | null {
  if (typeof value === 'number') return value
  return typeof value === 'string' ? parseNumber(value) : null
}

/** A cast to a signed integer of 64 bits: what does not fit becomes the least one. */
export function toLong(n: number): number {
  if ((n | 0) === n) return n | 0
  return Math.abs(n) < 2 ** 63 ? Math.trunc(n) + 0 : -(2 ** 63)
}

/** A cast to a signed integer of 32 bits: what does not fit becomes the least one. */
export function toInt(n: number): number {
  return Math.abs(n) < 2 ** 31 ? n | 0 : -(2 ** 31)
}

/** A cast to an unsigned integer of 64 bits. */
export function toUnsignedLong(n: number): bigint {
  if (n >= 2 ** 64) return 0n
  return n >= 2 ** 63 ? BigInt(n) : BigInt.asUintN(64, BigInt(toLong(n)))
}
