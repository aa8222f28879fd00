/** The values of an aggregation's rows, and how they are converted, compared and printed. */

import { formatDoubleG } from '../../../shared/bytes/double.ts'
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import { fullyFolded } from '../text/unicode.ts'
import { numberOf } from '../words.ts'

/** Text holds bytes, as Latin-1. */
export type Scalar = number | string | null

/** From dialect 3 on, all values at a JSON path. Steps work on the first, and the reply has their array. */
export interface Selection {
  readonly first: Scalar
  readonly json: string
}

export type Value = Scalar | Selection | readonly Value[]

/** How a step reads a row. */
export interface Property {
  readonly column: number
  /** It takes the text in its normalised form. */
  readonly isFolded?: boolean
}

/** A value for each column; undefined where the document has none. */
export type Row = (Value | undefined)[]

/** About what the JavaScript heap takes for an array or a string, and for an element, beyond the contents. */
const HEAD_BYTES = 32
const ELEMENT_BYTES = 16
const PRINTED_DIGITS = 12

export function isList(value: Value | undefined): value is readonly Value[] {
  return Array.isArray(value)
}

export function isSelection(value: Value | Row | undefined): value is Selection {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** What steps see of a value. */
export function plain<Any extends Value | undefined>(value: Any): Exclude<Any, Selection> | Scalar {
  return isSelection(value) ? value.first : (value as Exclude<Any, Selection>)
}

/** As a sortable field has it. */
export function normalised<Any>(value: Any): Any | string {
  return typeof value === 'string' ? fullyFolded(value) : value
}

/** Undefined if the value is no number and no text of one. The empty text counts as 0, as in Redis. */
export function toNumber(value: Value | undefined): number | undefined {
  if (typeof value === 'number') return value
  if (typeof value !== 'string') return isSelection(value) ? toNumber(value.first) : undefined
  const number = value === '' ? 0 : numberOf(value)
  return Number.isNaN(number) ? undefined : number
}

/** Whole numbers of 64 bits with all their digits, others with twelve. */
export function formatNumber(number: number): string {
  if (Number.isSafeInteger(number)) return String(number)
  if (Number.isInteger(number) && Math.abs(number) < 2 ** 63) return BigInt(number).toString()
  return formatDoubleG(number, PRINTED_DIGITS)
}

/** A copy. A slice would keep the whole text in memory, which no budget counts. */
export function partOf(text: string, from: number, to: number): string {
  return latin1(latin1Bytes(text.slice(from, to)))
}

export function isTrue(value: Value): boolean {
  if (isSelection(value)) return isTrue(value.first)
  return typeof value === 'number' ? value !== 0 : value !== null && value.length > 0
}

/** Negative, 0 or positive; NaN for values that have no order, such as a number and a word. */
export function compare(a: Value, b: Value): number {
  if (isSelection(a) || isSelection(b)) return compare(plain(a), plain(b))
  if (a === null || b === null) return Number(b === null) - Number(a === null)
  if (typeof a === 'string' && typeof b === 'string') return a < b ? -1 : Number(a > b)
  if (isList(a) && isList(b)) {
    for (let i = 0; i < Math.min(a.length, b.length); i++) {
      const order = compare(a[i]!, b[i]!)
      if (order !== 0) return order
    }
    return a.length - b.length
  }
  const x = toNumber(a) ?? Number.NaN
  const y = toNumber(b) ?? Number.NaN
  return x === y ? 0 : x - y
}

/** The order of SORTBY: what is missing comes last in both directions. `sign` is -1 for descending. */
export function sortOrder(a: Value | undefined, b: Value | undefined, sign: number): number {
  if (isSelection(a) || isSelection(b)) return sortOrder(plain(a), plain(b), sign)
  if (isAbsent(a) || isAbsent(b)) return Number(isAbsent(a)) - Number(isAbsent(b))
  const order = compare(a!, b!)
  return sign * (Number.isNaN(order) ? rank(a!) - rank(b!) : order)
}

function isAbsent(value: Value | undefined): boolean {
  return value === undefined || value === null || Number.isNaN(value)
}

function rank(value: Value): number {
  return typeof value === 'number' ? 0 : typeof value === 'string' ? 1 : 2
}

/** A text that two values share only if they are equal and of one type. */
export function identity(value: Value): string {
  if (isSelection(value)) return identity(value.first)
  if (isList(value)) return `[${value.map(identity).join('')}]`
  return typeof value === 'string' ? `${value.length}:${value}` : `${value};`
}

/** An estimate of the memory that a value or a row takes. */
export function bytesOf(value: Value | Row | undefined): number {
  if (typeof value === 'string') return ELEMENT_BYTES + HEAD_BYTES + value.length
  if (typeof value !== 'object' || value === null) return ELEMENT_BYTES
  if (isSelection(value)) return HEAD_BYTES + bytesOf(value.first) + bytesOf(value.json)
  let bytes = ELEMENT_BYTES + HEAD_BYTES
  for (const element of value) bytes += bytesOf(element)
  return bytes
}
