/**
 * Parses numbers like C's strtod and strtold: decimal and hexadecimal fractions with exponents, `inf`,
 * `infinity`, in any case and with either sign. What Redis refuses (leading space, nan, trailing bytes) is
 * refused here. Shared by doubles and long doubles, which differ only in their rounding.
 */

/**
 * A number as written: `sign * mantissa * base^exponent`, with base 10 for decimal and 2 for hexadecimal
 * text.
 */
interface Numeral {
  readonly kind: 'decimal' | 'hex' | 'infinity'
  readonly negative: boolean
  readonly mantissa: bigint
  /** Clamped to +-`EXPONENT_LIMIT`, far beyond the range of every format here. */
  readonly exponent: number
}

export const EXPONENT_LIMIT = 1e9

const DECIMAL = /^([+-]?)(?:(\d+)(?:\.(\d*))?|\.(\d+))(?:e([+-]?\d+))?$/i
const HEX = /^([+-]?)0x(?:([\da-f]+)(?:\.([\da-f]*))?|\.([\da-f]+))(?:p([+-]?\d+))?$/i
const INFINITY = /^([+-]?)inf(?:inity)?$/i

function clampExponent(exponent: number): number {
  return Math.max(-EXPONENT_LIMIT, Math.min(EXPONENT_LIMIT, exponent))
}

/** Parses all of `text`; null when it is not a number. */
export function parseNumeral(text: string): Numeral | null {
  const decimal = DECIMAL.exec(text)
  if (decimal !== null) {
    const fraction = decimal[3] ?? decimal[4] ?? ''
    const exponent = clampExponent(Number(decimal[5] ?? 0) - fraction.length)
    const mantissa = BigInt((decimal[2] ?? '') + fraction)
    return { kind: 'decimal', negative: decimal[1] === '-', mantissa, exponent }
  }
  const hex = HEX.exec(text)
  if (hex !== null) {
    const fraction = hex[3] ?? hex[4] ?? ''
    const exponent = clampExponent(Number(hex[5] ?? 0) - 4 * fraction.length)
    const mantissa = BigInt(`0x${hex[2] ?? ''}${fraction}`)
    return { kind: 'hex', negative: hex[1] === '-', mantissa, exponent }
  }
  const infinity = INFINITY.exec(text)
  if (infinity === null) return null
  return { kind: 'infinity', negative: infinity[1] === '-', mantissa: 0n, exponent: 0 }
}

const double = new DataView(new ArrayBuffer(8))

/** Number of bits of the non-negative `n`; 0 for 0. */
export function bitLength(n: bigint): number {
  const near = Number(n)
  if (near < 2 ** 32) return 32 - Math.clz32(near)
  if (near === Infinity) {
    const hex = n.toString(16)
    return hex.length * 4 - Math.clz32(Number.parseInt(hex[0]!, 16)) + 28
  }
  double.setFloat64(0, near)
  const high = double.getInt32(0)
  const bits = (high >>> 20) - 1022
  // The conversion may have rounded up to a power of two.
  const isPower = high << 12 === 0 && double.getInt32(4) === 0
  return isPower && n < BigInt(near) ? bits - 1 : bits
}

/**
 * Drops the `drop` lowest bits of the non-negative `n`, rounding to nearest and ties to even. `sticky`: `n`
 * was itself truncated, with a non-zero rest.
 */
export function roundShift(n: bigint, drop: number, sticky = false): bigint {
  if (drop <= 0) return n << BigInt(-drop)
  const shift = BigInt(drop - 1)
  const halves = n >> shift
  const isTieAtEven = !sticky && (halves & 3n) === 1n && halves << shift === n
  return (isTieAtEven ? halves : halves + 1n) >> 1n
}
