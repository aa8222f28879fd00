/** Splits texts into words and tags. */
import { trim } from '../../../shared/bytes/ascii.ts'
import type { Field } from '../schema/definition.ts'
import { folded } from './unicode.ts'

const BACKSLASH = 0x5c
const PIECE_BYTES = 1024
const BETWEEN_WORDS = /(?<!\\)[^\w\\\x80-\xff]/g
const IN_WORD = Uint8Array.from({ length: 256 }, (_, c) =>
  Number(c > 0x7f || /\w/.test(String.fromCharCode(c))),
)

/**
 * Where the word ends that begins at `at`: at a blank or ASCII punctuation, except `_` or after a backslash.
 */
export function wordEnd(text: string, at: number): number {
  let end = at
  while (end < text.length) {
    const c = text.charCodeAt(end)
    if (IN_WORD[c] === 1) end++
    else if (c === BACKSLASH && end + 1 < text.length) end += 2
    else break
  }
  return end
}

export function unescaped(word: string): string {
  return word.includes('\\') ? word.replace(/\\(.)/gs, '$1') : word
}

/** The words of a text in lower case, without stop words. */
export function tokensOf(text: string, stopWords: ReadonlySet<string>): string[] {
  const lower = folded(text)
  const tokens: string[] = []
  for (let at = 0; at < lower.length;) {
    const end = wordEnd(lower, at)
    if (end > at) {
      const word = unescaped(lower.slice(at, end))
      if (!stopWords.has(word)) tokens.push(word)
    }
    at = end + 1
  }
  return tokens
}

/** A tag as the index has it. */
export function normalTag(tag: string, { flags }: Field): string {
  return flags.has('CASESENSITIVE') ? tag : folded(tag)
}

export function tagsOf(text: string, field: Field): string[] {
  const tags = field.separator === '' ? [text] : text.split(field.separator).map(trim)
  return tags.filter(tag => tag !== '' || field.flags.has('INDEXEMPTY')).map(tag => normalTag(tag, field))
}

/** A long text is split piece by piece. The one that begins `at` ends at this separator, or with the text. */
export function pieceEnd(text: string, at: number, { type, separator }: Field): number {
  const least = at + PIECE_BYTES
  if (least >= text.length || (type === 'TAG' && separator === '')) return text.length
  BETWEEN_WORDS.lastIndex = least
  const end = type === 'TAG' ? text.indexOf(separator, least) : (BETWEEN_WORDS.exec(text)?.index ?? -1)
  return end < 0 ? text.length : end
}
