/** Compares two values, each a position in a text. */
import { Members } from './members.ts'
import type { JsonText } from './text.ts'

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
