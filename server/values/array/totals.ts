/**
 * What AROP computes from the elements that are numbers. As in Redis the arithmetic is that of long doubles;
 * it is emulated with BigInt, so safe integers take a path of their own.
 */
import { parseDouble } from '../../../shared/bytes/double.ts'
import {
  addLongDouble,
  compareLongDouble,
  formatLongDouble17g,
  LongDouble,
  longDoubleOf,
  parseLongDouble,
} from '../../../shared/bytes/long-double.ts'
import { form } from './cell.ts'
import { compactDouble } from './compact-double.ts'
import type { Cursor } from './cursor.ts'

export interface Total {
  /** Takes the element at the cursor; false if that was quick. */
  add(element: Cursor): boolean
  /** Takes the first `count` of some safe integers; false if that was quick. */
  addIntegers(integers: Float64Array, count: number): boolean
  /** A text or an integer; null if no element was a number. */
  result(): string | bigint | null
}

const MINUS = 0x2d
const MAY_BEGIN_NUMBER = Uint8Array.from({ length: 256 }, (_, c) =>
  Number(/[-+.\di]/i.test(String.fromCharCode(c))),
)
const INT64_MAX = new LongDouble(2n ** 63n - 1n, 0)
const INT64_MIN = new LongDouble(-1n, 63)
const TWO_32 = 2 ** 32

function numberOf(element: Cursor): LongDouble | null {
  const { cell } = element
  if (cell.form === form.integer) return new LongDouble(BigInt(cell.number), 0)
  const text = element.text()
  if (text.len === 0 || MAY_BEGIN_NUMBER[text.bytes[text.off]!] === 0) return null
  const double = compactDouble(text)
  return Number.isNaN(double) ? parseLongDouble(text.bytes, text.off, text.len) : longDoubleOf(double)
}

/** `LongDouble` has no negative zero, but AROP shows it. */
function isNegativeZero(element: Cursor, n: LongDouble): boolean {
  if (n.mantissa !== 0n) return false
  const { bytes, off } = element.text()
  return bytes[off] === MINUS
}

export class Sum implements Total {
  /** The sum while it is a safe integer; NaN after that. */
  private small = 0
  /** The sum after that; null if it is not a number. */
  private large: LongDouble | null = null
  private numbers = 0
  private negativeZeros = 0

  add(element: Cursor): boolean {
    if (element.cell.form === form.integer) return this.addInteger(element.cell.number)
    const n = numberOf(element)
    if (n === null) return false
    if (isNegativeZero(element, n)) this.negativeZeros++
    this.addLarge(n)
    return true
  }

  addIntegers(integers: Float64Array, count: number): boolean {
    let sum = this.small
    let i = 0
    while (i < count && Math.abs(sum + integers[i]!) <= Number.MAX_SAFE_INTEGER) sum += integers[i++]!
    this.small = sum
    this.numbers += i
    for (let rest = i; rest < count; rest++) this.addInteger(integers[rest]!)
    return i < count
  }

  private addInteger(n: number): boolean {
    const isSmall = Math.abs(this.small + n) <= Number.MAX_SAFE_INTEGER
    if (isSmall) {
      this.small += n
      this.numbers++
    } else this.addLarge(longDoubleOf(n))
    return !isSmall
  }

  private addLarge(n: LongDouble): void {
    this.numbers++
    if (!Number.isNaN(this.small)) this.large = longDoubleOf(this.small)
    this.small = NaN
    if (this.large !== null) this.large = addLongDouble(this.large, n) ?? infiniteSum(this.large, n)
  }

  result(): string | null {
    if (this.numbers === 0) return null
    if (!Number.isNaN(this.small)) return String(this.small)
    if (this.negativeZeros === this.numbers) return '-0'
    return this.large === null ? 'nan' : formatLongDouble17g(this.large)
  }
}

/** A sum that is not finite; null for infinities of both signs. */
function infiniteSum(a: LongDouble, b: LongDouble): LongDouble | null {
  if (a.exponent === Infinity) return b.exponent === Infinity && a.mantissa !== b.mantissa ? null : a
  return new LongDouble(b.mantissa < 0n ? -1n : 1n, Infinity)
}

/** The minimum or the maximum. */
export class Extreme implements Total {
  /** 1 for the maximum, -1 for the minimum. */
  private readonly sign: number
  /** The best so far, rounded to a double: NaN for none, or one beyond their range. */
  private rough = NaN
  /** Null if the best is a safe integer, or there is none. */
  private exact: LongDouble | null = null
  private isNegativeZero = false

  constructor(sign: 1 | -1) {
    this.sign = sign
  }

  add(element: Cursor): boolean {
    if (element.cell.form === form.integer) return this.addInteger(element.cell.number)
    const rough = roughly(element)
    if (this.sign * rough < this.sign * this.rough) return false
    const n = numberOf(element)
    if (n !== null && this.isBetter(n)) this.take(rough, n, isNegativeZero(element, n))
    return n !== null
  }

  addIntegers(integers: Float64Array, count: number): boolean {
    const { sign } = this
    let best = -Infinity
    for (let i = 0; i < count; i++) if (sign * integers[i]! > best) best = sign * integers[i]!
    return count > 0 && this.addInteger(sign * best)
  }

  private addInteger(n: number): boolean {
    if (this.sign * n < this.sign * this.rough) return false
    const isClear = this.exact === null || this.sign * n > this.sign * this.rough
    if (isClear || this.isBetter(longDoubleOf(n))) this.take(n, null, false)
    return !isClear
  }

  private isBetter(n: LongDouble): boolean {
    const best = this.best()
    return best === null || this.sign * compareLongDouble(n, best) > 0
  }

  result(): string | null {
    const best = this.best()
    return this.isNegativeZero ? '-0' : best && formatLongDouble17g(best)
  }

  private best(): LongDouble | null {
    return this.exact ?? (Number.isNaN(this.rough) ? null : longDoubleOf(this.rough))
  }

  private take(rough: number, exact: LongDouble | null, isMinusZero: boolean): void {
    this.rough = rough
    this.exact = exact
    this.isNegativeZero = isMinusZero
  }
}

function roughly(element: Cursor): number {
  const { bytes, off, len } = element.text()
  return len === 0 || MAY_BEGIN_NUMBER[bytes[off]!] === 0 ? NaN : parseDouble(bytes, off, len)
}

/** AND, OR or XOR of the numbers that fit 64 bits, without their fractions. */
export class Bitwise implements Total {
  private readonly operator: 'AND' | 'OR' | 'XOR'
  private high: number
  private low: number
  private hasNumber = false

  constructor(operator: 'AND' | 'OR' | 'XOR') {
    this.operator = operator
    this.high = operator === 'AND' ? -1 : 0
    this.low = this.high
  }

  add(element: Cursor): boolean {
    if (element.cell.form === form.integer) {
      const n = element.cell.number
      this.combine(Math.floor(n / TWO_32), n)
      return false
    }
    const n = numberOf(element)
    if (n === null) return false
    if (compareLongDouble(n, INT64_MIN) < 0 || compareLongDouble(n, INT64_MAX) > 0) return true
    const shift = BigInt(n.exponent)
    const whole = n.mantissa < 0n ? -(-n.mantissa << shift) : n.mantissa << shift
    this.combine(Number(whole >> 32n), Number(BigInt.asIntN(32, whole)))
    return true
  }

  addIntegers(integers: Float64Array, count: number): boolean {
    for (let i = 0; i < count; i++) this.combine(Math.floor(integers[i]! / TWO_32), integers[i]!)
    return false
  }

  result(): bigint | null {
    return this.hasNumber ? (BigInt(this.high) << 32n) | BigInt(this.low >>> 0) : null
  }

  private combine(high: number, low: number): void {
    this.hasNumber = true
    this.high = this.apply(this.high, high)
    this.low = this.apply(this.low, low)
  }

  private apply(a: number, b: number): number {
    return this.operator === 'AND' ? a & b : this.operator === 'OR' ? a | b : a ^ b
  }
}
