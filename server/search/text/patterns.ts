/** The ways in which a query names words or tags. */
import { matchGlob } from '../../../shared/bytes/glob.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { decoded } from './unicode.ts'

export type Pattern =
  /** The text of a `wildcard` has `*`, `?` and backslashes. */
  | { readonly is: 'exact' | 'prefix' | 'suffix' | 'infix' | 'wildcard'; readonly text: string }
  | { readonly is: 'fuzzy'; readonly text: string; readonly distance: number }

/** What all matching words begin with. */
export function commonPrefix({ is, text }: Pattern): string {
  if (is === 'wildcard') return /^[^*?\\]*/.exec(text)![0]
  return is === 'exact' || is === 'prefix' ? text : ''
}

export function matcherOf(pattern: Pattern): (word: string) => boolean {
  const { text } = pattern
  switch (pattern.is) {
    case 'exact':
      return word => word === text
    case 'prefix':
      return word => word.startsWith(text)
    case 'suffix':
      return word => word.endsWith(text)
    case 'infix':
      return word => word.includes(text)
    case 'wildcard': {
      const glob = latin1Bytes(text.replace(/\\.|\[/gs, part => (part === '[' ? '\\[' : part)))
      return word => matchGlob(glob, 0, glob.length, latin1Bytes(word), 0, word.length, false)
    }
    case 'fuzzy': {
      const wanted = decoded(text)
      return word => isWithin(wanted, 0, decoded(word), 0, pattern.distance)
    }
  }
}

/** Whether the Levenshtein distance between the rests of two words is at most `edits`, which is 3 or less. */
function isWithin(a: string, i: number, b: string, k: number, edits: number): boolean {
  if (Math.abs(a.length - i - (b.length - k)) > edits) return false
  while (i < a.length && a.charCodeAt(i) === b.charCodeAt(k)) {
    i++
    k++
  }
  if (i === a.length || k === b.length) return true
  if (edits === 0) return false
  return (
    isWithin(a, i + 1, b, k + 1, edits - 1) ||
    isWithin(a, i + 1, b, k, edits - 1) ||
    isWithin(a, i, b, k + 1, edits - 1)
  )
}
