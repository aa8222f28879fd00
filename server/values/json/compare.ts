/** Compares two values, each a position in a text. */
import { Members } from './members.ts'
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
  const members = kind === 'object' ? new Members(b, y) : null
  // The two are equally long, so `b` has nothing else if it has all that `a` has.
  for (let left = a.first(x), right = b.first(y); left >= 0; left = a.after(a.end(left))) {
    if (members !== null) right = members.take(a.name(left))
    if (right < 0) return false
    if (members !== null ? !isSame(a, a.valueOf(left), b, b.valueOf(right)) : !isSame(a, left, b, right))
      return false
    if (members === null) right = b.after(b.end(right))
  }
  return true
}
