/** The ways in which a query names words or tags. */
import { matchGlob } from '../../../shared/bytes/glob.ts'
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { decoded } from './unicode.ts'

export type Pattern =
  /** The text of a `wildcard` has `*`, `?` and backslashes. */
  | { readonly is: 'exact' | 'prefix' | 'suffix' | 'infix' | 'wildcard'; readonly text: string }
  | { readonly is: 'fuzzy'; readonly text: string; readonly distance: number }

const MULTIBYTE = /[\xc0-\xff][\x80-\xbf]*|[\x80-\xbf]/g

/** What all matching words begin with. */
export function commonPrefix({ is, text }: Pattern): string {
  if (is === 'wildcard') return /^[^*?\\]*/.exec(text)![0]
  return is === 'exact' || is === 'prefix' ? text : ''
}

/** As in Redis, `?` is a character of a word, but a byte of a tag. */
export function matcherOf(pattern: Pattern, isTag = false): (word: string) => boolean {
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
      const narrow = !isTag && text.includes('?') ? narrowing(text) : (bytes: string) => bytes
      const glob = latin1Bytes(narrow(text).replace(/\\.|\[/gs, part => (part === '[' ? '\\[' : part)))
      return word => {
        const bytes = latin1Bytes(narrow(word))
        return matchGlob(glob, 0, glob.length, bytes, 0, bytes.length, false)
      }
    }
    case 'fuzzy': {
      const wanted = decoded(text)
      return word => isNear(wanted, decoded(word), pattern.distance)
    }
  }
}

/** As in Redis, a word may have one more letter after a match, if it is then still the start of another. */
function isNear(wanted: string, word: string, edits: number): boolean {
  if (isWithin(wanted, 0, word, 0, edits)) return true
  if (word.length >= wanted.length + edits || !isWithin(wanted, 0, word.slice(0, -1), 0, edits)) return false
  for (let end = Math.max(0, word.length - edits); end < wanted.length; end++)
    if (isWithin(wanted.slice(0, end), 0, word, 0, edits)) return true
  return false
}

/** Gives each character one byte: those of a pattern each their own, and all others the same. */
function narrowing(pattern: string): (bytes: string) => string {
  const known: readonly string[] = pattern.match(MULTIBYTE) ?? []
  return bytes => bytes.replace(MULTIBYTE, character => String.fromCharCode(0x81 + known.indexOf(character)))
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
