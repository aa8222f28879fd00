/** Names the part of a document that a write changes by a path that every server understands. */
import { PATH_BYTES_MAX, workAllowed } from '../limits.ts'
import type { JsonText } from '../text.ts'

export interface Scope {
  /** Only names and indexes. */
  readonly path: string
  /** The position of its value, which changes inside it do not move. */
  readonly at: number
}

/**
 * The smallest value that holds all these matches, or edits that replace values or add members. It is not
 * charged, and settles for a larger value if the search takes too much work.
 */
export function scopeOf(text: JsonText, changes: readonly ({ at: number } | { from: number })[]): Scope {
  const positions = changes.map(each => ('at' in each ? each.at : each.from))
  const first = positions.reduce((a, b) => Math.min(a, b), Infinity)
  const last = positions.reduce((a, b) => Math.max(a, b), 0)
  const { work } = text
  text.work = Number.MAX_SAFE_INTEGER
  const floor = text.work - workAllowed(text.length)
  let [path, at] = ['$', 0]
  while (at < first && first <= last && text.work > floor) {
    let [child, index] = [text.first(at), 0]
    for (; child >= 0; index++) {
      const end = text.end(child)
      if (end > last) break
      child = text.after(end)
    }
    if (child < 0) break
    const isMember = text.kind(at) === 'object'
    const value = isMember ? text.valueOf(child) : child
    if (value > first || value - child > PATH_BYTES_MAX) break
    const step = isMember ? `["${text.string(child)}"]` : `[${index}]`
    // Servers differ in how they read the escapes of a name.
    if ((isMember && step.length !== value - child + 1) || path.length + step.length > PATH_BYTES_MAX) break
    path += step
    at = value
  }
  text.work = work
  return { path, at }
}
