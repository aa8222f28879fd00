/** The arithmetic of paths. It never fails: what has no result is `undefined`. */
import type { JsonNumber } from '../numbers.ts'

type Result = JsonNumber | undefined

const INT64_MIN = -(2n ** 63n)

function int64(n: bigint): bigint | undefined {
  return BigInt.asIntN(64, n) === n ? n : undefined
}

/** `operator` is one of `+ - * / %`. Integers give a double in a division, and where 64 bits are too few. */
export function operate(operator: string, a: Result, b: Result): Result {
  if (a === undefined || b === undefined) return undefined
  const [x, y] = [Number(a), Number(b)]
  const areIntegers = typeof a === 'bigint' && typeof b === 'bigint'
  if (operator === '+') return (areIntegers ? int64(a + b) : undefined) ?? x + y
  if (operator === '-') return (areIntegers ? int64(a - b) : undefined) ?? x - y
  if (operator === '*') return (areIntegers ? int64(a * b) : undefined) ?? x * y
  if (y === 0) return undefined
  if (operator === '/') return x / y
  if (!areIntegers) return x % y
  return a === INT64_MIN && b === -1n ? undefined : a % b
}

export function absolute(n: Result): Result {
  if (typeof n === 'bigint') return int64(n < 0n ? -n : n)
  return n === undefined ? n : Math.abs(n)
}

export function rounded(n: Result, round = Math.trunc): bigint | undefined {
  if (typeof n !== 'number') return n
  return Number.isFinite(n) ? int64(BigInt(round(n))) : undefined
}
