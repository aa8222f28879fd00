/** The operators of filters. Any value counts as a number or as a truth where one is needed. */
import { parseDouble } from '../../../shared/bytes/double.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Value } from './attributes.ts'

export interface Operator {
  /** A greater one binds more tightly. */
  readonly precedence: number
  /** NOT has only `right`. */
  readonly apply: (left: Value, right: Value) => Value
}

const NUMBER_BYTES_MAX = 255

export function isTrue(value: Value): boolean {
  return value !== 0 && value !== '' && value !== null
}

/** 0 for all but numbers and their texts. */
function numberOf(value: Value): number {
  if (typeof value === 'number') return value
  if (typeof value !== 'string' || value.length > NUMBER_BYTES_MAX) return 0
  const bytes = latin1Bytes(value.replace(/^[ \t-\r]+/, ''))
  return parseDouble(bytes, 0, bytes.length) || 0
}

function isEqual(a: Value, b: Value): boolean {
  if (a === null || b === null || (typeof a === 'string' && typeof b === 'string')) return a === b
  return numberOf(a) === numberOf(b)
}

function isIn(part: Value, whole: Value): boolean {
  if (typeof whole === 'string') return typeof part === 'string' && whole.includes(part)
  return Array.isArray(whole) && whole.some(item => isEqual(part, item))
}

const test = (precedence: number, holds: (a: Value, b: Value) => boolean): Operator => ({
  precedence,
  apply: (a, b) => (holds(a, b) ? 1 : 0),
})

const numeric = (precedence: number, of: (a: number, b: number) => number | boolean): Operator => ({
  precedence,
  apply: (a, b) => Number(of(numberOf(a), numberOf(b))),
})

const OR = test(0, (a, b) => isTrue(a) || isTrue(b))
const AND = test(1, (a, b) => isTrue(a) && isTrue(b))
/** The only one that groups from the right. */
export const POWER: Operator = numeric(5, (a, b) => a ** b)
export const NOT: Operator = test(6, (_, value) => !isTrue(value))

export const BINARY_OPERATORS: ReadonlyMap<string, Operator> = new Map([
  ['or', OR],
  ['||', OR],
  ['and', AND],
  ['&&', AND],
  ['==', test(2, isEqual)],
  ['!=', test(2, (a, b) => !isEqual(a, b))],
  ['in', test(2, isIn)],
  ['<', numeric(2, (a, b) => a < b)],
  ['<=', numeric(2, (a, b) => a <= b)],
  ['>', numeric(2, (a, b) => a > b)],
  ['>=', numeric(2, (a, b) => a >= b)],
  ['+', numeric(3, (a, b) => a + b)],
  ['-', numeric(3, (a, b) => a - b)],
  ['*', numeric(4, (a, b) => a * b)],
  ['/', numeric(4, (a, b) => a / b)],
  ['%', numeric(4, (a, b) => a % b)],
  ['**', POWER],
])
