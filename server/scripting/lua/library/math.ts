/** The library `math` (section 5.6 of the reference manual). */
import { badArgument, checkInt, checkNumber } from '../runtime/arguments.ts'
import { failure } from '../runtime/errors.ts'
import { many, none } from '../runtime/machine.ts'
import { timesPowerOfTwo } from '../runtime/number-parse.ts'
import { isNegative } from '../runtime/number-text.ts'
import { power } from '../runtime/operators.ts'
import type { Table } from '../runtime/table.ts'
import type { Argument, Result, Value } from '../runtime/values.ts'
import { library } from './library.ts'

/** A source of 31 random bits. */
export interface Random {
  seed(seed: number): void
  next(): number
}

const RANDOM_MAX = 2 ** 31 - 1
const DEGREE = Math.PI / 180

function unary(compute: (n: number) => number) {
  return (n?: Argument): Result => compute(checkNumber(n, 1))
}

/** Of two wrong arguments, Redis names the second. */
function binary(compute: (a: number, b: number) => number) {
  return (a?: Argument, b?: Argument): Result => {
    const second = checkNumber(b, 2)
    return compute(checkNumber(a, 1), second)
  }
}

function max(start?: Argument, ...others: Value[]): Result {
  let most = checkNumber(start, 1)
  for (let i = 0; i < others.length; i++) {
    const n = checkNumber(others[i], i + 2)
    if (n > most) most = n
  }
  return most
}

function min(start?: Argument, ...others: Value[]): Result {
  let least = checkNumber(start, 1)
  for (let i = 0; i < others.length; i++) {
    const n = checkNumber(others[i], i + 2)
    if (n < least) least = n
  }
  return least
}

function modf(argument?: Argument): Result {
  const n = checkNumber(argument, 1)
  const whole = Math.trunc(n)
  return many([whole, whole === n ? (isNegative(n) ? -0 : 0) : n - whole])
}

function frexp(argument?: Argument): Result {
  const n = checkNumber(argument, 1)
  if (n === 0 || !Number.isFinite(n)) return many([n, 0])
  let exponent = Math.floor(Math.log2(Math.abs(n)))
  while (Math.abs(timesPowerOfTwo(n, -exponent)) >= 1) exponent++
  return many([timesPowerOfTwo(n, -exponent), exponent + 0])
}

function ldexp(n?: Argument, exponent?: Argument): Result {
  const by = checkInt(exponent, 2)
  return timesPowerOfTwo(checkNumber(n, 1), by)
}

export function mathLibrary(source: Random): Table {
  function random(...range: Value[]): Result {
    const fraction = (source.next() % RANDOM_MAX) / RANDOM_MAX
    if (range.length === 0) return fraction
    if (range.length > 2) throw failure('wrong number of arguments')
    const low = range.length === 1 ? 1 : checkInt(range[0], 1)
    const high = checkInt(range.at(-1), range.length)
    if (low > high) throw badArgument(range.length, 'interval is empty')
    return Math.floor(fraction * ((high - low + 1) | 0)) + low
  }

  function randomseed(seed?: Argument): Result {
    source.seed(checkInt(seed, 1))
    return none()
  }

  const fmod = binary((a, b) => a % b)
  return library({
    // These are written out, so that V8 compiles each for itself.
    abs: (n?: Argument) => Math.abs(checkNumber(n, 1)),
    ceil: (n?: Argument) => Math.ceil(checkNumber(n, 1)),
    floor: (n?: Argument) => Math.floor(checkNumber(n, 1)),
    sqrt: (n?: Argument) => Math.sqrt(checkNumber(n, 1)),
    acos: unary(Math.acos),
    asin: unary(Math.asin),
    atan: unary(Math.atan),
    atan2: binary(Math.atan2),
    cos: unary(Math.cos),
    cosh: unary(Math.cosh),
    deg: unary(n => n / DEGREE),
    exp: unary(Math.exp),
    fmod,
    frexp,
    huge: Number.POSITIVE_INFINITY,
    ldexp,
    log: unary(Math.log),
    log10: unary(Math.log10),
    max,
    min,
    mod: fmod,
    modf,
    pi: Math.PI,
    pow: binary(power),
    rad: unary(n => n * DEGREE),
    random,
    randomseed,
    sin: unary(Math.sin),
    sinh: unary(Math.sinh),
    tan: unary(Math.tan),
    tanh: unary(Math.tanh),
  })
}
