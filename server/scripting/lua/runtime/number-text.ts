/**
 * Writes numbers as C's printf does. JavaScript's own methods round a tie up where C rounds it to even, so a
 * number that may be a tie takes the slow way through its exact value.
 */
import type { Value } from './values.ts'

const bits = new DataView(new ArrayBuffer(8))

/** Whether the sign bit is set; also for zero and for not-a-number. */
export function isNegative(n: number): boolean {
  bits.setFloat64(0, n)
  return bits.getInt8(0) < 0
}

/** The digits of `n * 10^scale`, rounded to a whole number; n >= 0. */
function scaledDigits(n: number, scale: number): string {
  bits.setFloat64(0, n)
  const biased = bits.getUint16(0) >> 4
  const fraction = bits.getBigUint64(0) & (2n ** 52n - 1n)
  const exponent = Math.max(biased, 1) - 1075
  let above = biased === 0 ? fraction : fraction + 2n ** 52n
  let below = 1n
  if (exponent > 0) above <<= BigInt(exponent)
  else below <<= BigInt(-exponent)
  if (scale > 0) above *= 10n ** BigInt(scale)
  else below *= 10n ** BigInt(-scale)
  const whole = above / below
  const twiceRest = (above % below) * 2n
  return String(twiceRest > below || (twiceRest === below && whole % 2n === 1n) ? whole + 1n : whole)
}

/** `%.{decimals}f` of a finite n >= 0. */
export function fixed(n: number, decimals: number): string {
  if (n < 1e21 && decimals < 100 && !n.toFixed(decimals + 1).endsWith('5')) return n.toFixed(decimals)
  const digits = scaledDigits(n, decimals).padStart(decimals + 1, '0')
  return decimals === 0 ? digits : `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`
}

/** The first `count` significant digits of a finite n >= 0, and the exponent of the first one. */
function significant(n: number, count: number): [digits: string, exponent: number] {
  const longer = n.toExponential(count)
  const mayTie = longer[count + 1] === '5'
  const text = mayTie ? longer : n.toExponential(count - 1)
  const e = text.indexOf('e')
  const exponent = Number(text.slice(e + 1))
  if (!mayTie) return [text[0] + text.slice(2, e), exponent]
  const digits = scaledDigits(n, count - 1 - exponent)
  return digits.length > count ? [digits.slice(0, count), exponent + 1] : [digits, exponent]
}

function withPoint(whole: string, fraction: string, keepPoint: boolean): string {
  return fraction === '' && !keepPoint ? whole : `${whole}.${fraction}`
}

function exponentText(exponent: number): string {
  return `e${exponent < 0 ? '-' : '+'}${String(Math.abs(exponent)).padStart(2, '0')}`
}

/** `%.{decimals}e` of a finite n >= 0; `alternate` is the flag `#`. */
export function scientific(n: number, decimals: number, alternate: boolean): string {
  const [digits, exponent] = significant(n, decimals + 1)
  return withPoint(digits[0]!, digits.slice(1), alternate) + exponentText(exponent)
}

/** `%.{precision}g` of a finite n >= 0, with precision >= 1. */
export function general(n: number, precision: number, alternate: boolean): string {
  const [digits, exponent] = significant(n, precision)
  const plain = exponent >= -4 && exponent < precision
  const padded = plain && exponent < 0 ? '0'.repeat(-exponent) + digits : digits
  const point = plain && exponent > 0 ? exponent + 1 : 1
  let end = padded.length
  while (!alternate && end > point && padded[end - 1] === '0') end--
  const text = withPoint(padded.slice(0, point), padded.slice(point, end), alternate)
  return plain ? text : text + exponentText(exponent)
}

/** `%.{precision}g` of any number. */
export function formatGeneral(n: number, precision: number): string {
  const size = Math.abs(n)
  if (size >= 1e-4 && size < 1e14 && precision >= 14) {
    // The shortest text that reads back as n is also its rounding to any more digits, up to 15.
    const text = `${n}`
    if (text.length <= 14 && precision <= 15) return text
  }
  const sign = isNegative(n) ? '-' : ''
  if (Number.isFinite(n)) return sign + general(size, precision, false)
  return sign + (Number.isNaN(n) ? 'nan' : 'inf')
}

/** A number as Lua turns it into a string. */
export function numberText(n: number): string {
  if ((n | 0) === n && (n !== 0 || 1 / n > 0)) return `${n | 0}`
  return formatGeneral(n, 14)
}

/** A string, or a number as a string; else null. */
export function toText(value: Value | undefined): string | null {
  if (typeof value === 'string') return value
  return typeof value === 'number' ? numberText(value) : null
}
