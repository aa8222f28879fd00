/** Reads what a query asks of one field: a pattern for a word, tags, a range, a circle. */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { quoted, SearchError } from '../error.ts'
import type { Interval } from '../storage/number-rows.ts'
import type { Pattern } from '../text/patterns.ts'
import type { Scanner } from './scanner.ts'
import type { CircleNode, TagPattern } from './tree.ts'

const EDITS_MAX = 3
/** These are compared with every word of the dictionary. */
const INEXACT_BYTES_MAX = 256
export const METRES: ReadonlyMap<string, number> = new Map(
  Object.entries({ m: 1, km: 1000, ft: 0.3048, mi: 1609.34 }),
)
/** In a tag, a parameter or quotes, a backslash before a letter or digit is itself. */
const ESCAPE = /\\([^0-9A-Za-z\x80-\xff])/g
const BEFORE_PIECE = /[\0- ]+(?=[^\0- |{}*])/y
/** A circle of this radius covers the globe. */
const RADIUS_METRES_MAX = 30_000_000

function inexact(pattern: Pattern): Pattern {
  if (pattern.is === 'prefix' || pattern.text.length <= INEXACT_BYTES_MAX) return pattern
  throw new SearchError(`ERR A pattern may have at most ${INEXACT_BYTES_MAX} bytes`)
}

function affixed(text: string, hasStart: boolean, hasEnd: boolean): Pattern {
  if (!hasStart && !hasEnd) return { is: 'exact', text }
  return inexact({ is: !hasStart ? 'prefix' : hasEnd ? 'infix' : 'suffix', text })
}

/** `w'a?c*'`, if that is next. */
function readWildcard(scanner: Scanner): Pattern | null {
  if (!scanner.isAtWildcard) return null
  const inside = ++scanner.at + 1
  const quote = scanner.next
  if (scanner.text[inside] !== '$')
    return inexact({
      is: 'wildcard',
      text: scanner.inQuotes().replace(/\\(['"])|\\./gs, (all, mark) => mark ?? all),
    })
  scanner.at = inside
  const text = scanner.value()
  scanner.expect(quote)
  return inexact({ is: 'wildcard', text })
}

function readWord(scanner: Scanner): string {
  return scanner.next === '$' || scanner.isAtQuote
    ? scanner.value().replace(ESCAPE, '$1')
    : scanner.wordOrNumeral()
}

/** `word`, `pre*`, `*fix`, `*in*`, `%fuzzy%` or a wildcard. */
export function readWordPattern(scanner: Scanner): Pattern {
  const wildcard = readWildcard(scanner)
  if (wildcard !== null) return wildcard
  let distance = 0
  while (distance < EDITS_MAX && scanner.skipBlanks().take('%')) distance++
  if (distance > 0) {
    const text = readWord(scanner.skipBlanks())
    for (let n = 0; n < distance; n++) scanner.expect('%')
    return inexact({ is: 'fuzzy', text, distance })
  }
  const hasStart = scanner.take('*')
  return affixed(readWord(scanner), hasStart, scanner.take('*'))
}

/** After `{`. */
export function readTags(scanner: Scanner): TagPattern[] {
  const patterns: TagPattern[] = []
  do patterns.push(readWildcard(scanner.skipBlanks()) ?? readTag(scanner))
  while (scanner.skipBlanks().take('|'))
  scanner.expect('}')
  return patterns
}

/** Departs from Redis: punctuation without a backslash is part of the tag, unless it has a meaning here. */
function readTag(scanner: Scanner): TagPattern {
  const hasStart = scanner.take('*')
  const pieces: string[] = []
  const written: string[] = []
  do {
    const { isAtQuote, next } = scanner
    for (const piece of next === '$'
      ? [scanner.value()]
      : isAtQuote
        ? [scanner.inQuotes()]
        : plainWords(scanner)) {
      pieces.push(piece.replace(ESCAPE, '$1'))
      written.push(piece)
    }
  } while (scanner.match(BEFORE_PIECE) !== null)
  return { ...affixed(pieces.join(' '), hasStart, scanner.take('*')), written }
}

/** With their escapes. */
function plainWords(scanner: Scanner): string[] {
  const { text } = scanner
  const words: string[] = []
  let end = scanner.at
  do {
    for (end = scanner.at; text.charAt(end) > ' ' && !'|{}*'.includes(text[end]!); end++)
      if (text[end] === '\\' && end + 1 < text.length) end++
    if (end === scanner.at) throw scanner.error()
    words.push(text.slice(scanner.at, (scanner.at = end)))
  } while (scanner.match(BEFORE_PIECE) !== null && !scanner.hasParameterAt(scanner.at))
  scanner.at = end
  return words
}

export type Bracketed = { readonly interval: Interval } | Omit<CircleNode, 'is' | 'field'>

/** One number, two bounds, or a position with a radius and its unit; up to `]` or the end. */
export function readBracketed(scanner: Scanner): Bracketed {
  const isAtEnd = (): boolean => ['', ']'].includes(scanner.skipToNumber())
  const first = scanner.bound()
  if (first.isExcluded && isAtEnd()) throw scanner.error()
  const second = isAtEnd() ? first : scanner.bound()
  if (isAtEnd()) {
    return {
      interval: {
        min: first.value,
        excludesMin: first.isExcluded,
        max: second.value,
        excludesMax: second.isExcluded,
      },
    }
  }
  const { at } = scanner
  const radius = scanner.number()
  if (isAtEnd()) throw scanner.error(at)
  return circleOf(first.value, second.value, radius, scanner.value())
}

export function circleOf(longitude: number, latitude: number, radius: number, unit: string): Bracketed {
  const metres = METRES.get(lowerCase(unit))
  if (metres === undefined) throw new SearchError(`Invalid GeoFilter unit ${quoted(unit)}`)
  if (Math.abs(longitude) > 180 || Math.abs(latitude) > 90) throw new SearchError('Invalid GeoFilter lat/lon')
  if (!(radius > 0)) throw new SearchError('Invalid GeoFilter radius')
  return { longitude, latitude, metres: Math.min(radius * metres, RADIUS_METRES_MAX), radius, unit }
}

/** The numbers that an operator other than `!=` admits. */
export function comparedWith(operator: string, n: number): Interval {
  return {
    min: operator.startsWith('<') ? Number.NEGATIVE_INFINITY : n,
    max: operator.startsWith('>') ? Number.POSITIVE_INFINITY : n,
    excludesMin: operator === '>',
    excludesMax: operator === '<',
  }
}
