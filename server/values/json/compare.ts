/** Compares two values, each a position in a text. */
import { latin1 } from '../../../shared/bytes/text.ts'
import type { Comparison } from './path.ts'
import type { JsonText } from './text.ts'

const COMPARISON_WORK = 32

/** As in a filter: only numbers and strings have an order. `payer` is charged with the work. */
export function compare(
  how: Comparison,
  a: JsonText,
  x: number,
  b: JsonText,
  y: number,
  payer: JsonText,
): boolean {
  payer.spend(COMPARISON_WORK + (a === payer ? 0 : a.length) + (b === payer ? 0 : b.length))
  const kind = a.kind(x)
  if (kind !== b.kind(y)) return how === '!='
  if (how === '=~') return kind === 'string' && payer.patterns!.matches(a.string(x), b.string(y), payer)
  let order = Number.NaN
  if (kind === 'number') order = orderOf(a.number(x), b.number(y))
  else if (kind === 'string') order = orderOf(a.string(x), b.string(y))
  else if (isSame(a, x, b, y)) order = 0
  if (how === '!=') return order !== 0
  return order === 0 ? how.endsWith('=') : how[0] === '<' ? order < 0 : how[0] === '>' && order > 0
}

function orderOf<T>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0
}

/** The order of members does not count. An integer is not the same as a double. */
export function isSame(a: JsonText, x: number, b: JsonText, y: number): boolean {
  const kind = a.kind(x)
  if (kind !== b.kind(y) || a.end(x) - x !== b.end(y) - y) return false
  if (kind !== 'object' && kind !== 'array') return a.source(x) === b.source(y)
  const [left, right] = [a.children(x), b.children(y)]
  if (left.length !== right.length) return false
  if (kind === 'array') return left.every((at, n) => isSame(a, at, b, right[n]!))
  const members = new Map(right.map(at => [latin1(b.name(at)), b.valueOf(at)]))
  return left.every(at => {
    const other = members.get(latin1(a.name(at)))
    return other !== undefined && isSame(a, a.valueOf(at), b, other)
  })
}
