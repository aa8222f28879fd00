/**
 * JSON's numbers as Redis has them: integers of 64 bits, and doubles, which always show a point or an
 * exponent.
 */
import { JsonError } from './limits.ts'

export type JsonNumber = bigint | number
export type Operation = 'add' | 'multiply' | 'power'

const INT64_MIN = -(2n ** 63n)
const INT64_MAX = 2n ** 63n - 1n
const UINT64_MAX = 2n ** 64n - 1n

export function fitsInteger(n: bigint): boolean {
  return n >= INT64_MIN && n <= UINT64_MAX
}

/** The shortest text for a finite double; with an exponent below 1e-5 and from 1e16 on. */
export function formatDouble(n: number): string {
  const size = Math.abs(n)
  if (n === 0) return Object.is(n, 0) ? '0.0' : '-0.0'
  if (size < 1e-5 || size >= 1e16) return n.toExponential().replace('+', '')
  return Number.isInteger(n) ? `${n}.0` : String(n)
}

export function formatNumber(n: JsonNumber): string {
  return typeof n === 'bigint' ? String(n) : formatDouble(n)
}

/** Of a stored number. */
export function readNumber(text: string): JsonNumber {
  return /[.e]/.test(text) ? Number(text) : BigInt(text)
}

/** Whether it is an integer in replies: one beyond 63 bits is kept, but counts as a double. */
export function isInteger(n: JsonNumber): n is bigint {
  return typeof n === 'bigint' && n <= INT64_MAX
}

export function calculate(operation: Operation, a: JsonNumber, b: JsonNumber): JsonNumber {
  if (typeof a === 'bigint' && isInteger(b)) {
    const n = operation === 'add' ? a + b : operation === 'multiply' ? a * b : power(a, b)
    if (n === null || n < INT64_MIN || n > (isInteger(a) ? INT64_MAX : UINT64_MAX))
      throw new JsonError('ERR numeric overflow')
    return n
  }
  const [x, y] = [Number(a), Number(b)]
  const n = operation === 'add' ? x + y : operation === 'multiply' ? x * y : x ** y
  if (!Number.isFinite(n)) throw new JsonError('ERR result is not a number')
  return n
}

function power(base: bigint, exponent: bigint): bigint | null {
  if (exponent < 0n) return null
  if (exponent <= 64n) return base ** exponent
  return base >= -1n && base <= 1n ? base ** (2n + (exponent & 1n)) : null
}

const single = new Float32Array(1)
const singleBits = new Uint32Array(single.buffer)

/** The double for the upper half of a 32-bit float. */
export function fromBrainFloat(bits: number): number {
  singleBits[0] = bits << 16
  return single[0]!
}

function roundBrainFloat(n: number): number {
  single[0] = n
  const bits = singleBits[0]!
  return fromBrainFloat((bits + 0x7fff + ((bits >>> 16) & 1)) >>> 16)
}

/** How each precision of `JSON.SET ... FPHA` rounds. */
export const PRECISIONS = {
  FP16: Math.f16round,
  BF16: roundBrainFloat,
  FP32: Math.fround,
  FP64: Number,
} as const satisfies Record<string, (n: number) => number>

export type Precision = keyof typeof PRECISIONS

/** The shortest text that has the same value as `n` in this precision. */
export function formatRounded(n: number, precision: Precision): string {
  const round = PRECISIONS[precision]
  const rounded = round(n)
  if (!Number.isFinite(rounded)) throw new JsonError(`ERR value out of range for ${precision}`)
  for (let digits = 1; digits <= 9 && precision !== 'FP64' && rounded !== 0; digits++) {
    const short = Number(rounded.toPrecision(digits))
    if (round(short) === rounded) return formatDouble(short)
  }
  return formatDouble(rounded)
}
