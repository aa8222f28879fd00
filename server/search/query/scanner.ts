/** The smallest parts of a query: marks, words, numbers and parameters. */
import { quoted, SearchError } from '../error.ts'
import { unescaped } from '../text/tokens.ts'
import { numberOf } from '../words.ts'
import type { QueryOptions } from './options.ts'

/** Between clauses, the punctuation that has no meaning counts as blank. */
const BETWEEN_CLAUSES = /(?:[\0- \x7f#,.&+<>!^/?`]|=(?!>)|\\(?![\t-\r -/:-@[-`{-~]))+/y
const BLANKS = /[\0- ]+/y
const BETWEEN_NUMBERS = /[\0- ,]*(?:\.+(?![.\d])[\0- ,]*)?/y
const SIGNS = /[-+\0- ]+/y
const VECTOR_CLAUSE = /\[[\0- ]*(?:KNN|VECTOR_RANGE)\b/i
const NUMBER = /(?:inf(?:inity)?|(?:\d+(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?)(?!\w)/iy

/** Each use of a parameter may copy its value. */
const SUBSTITUTED_BYTES_MAX = 16 * 2 ** 20

/** As in Redis, a number is one word with its sign, its point and its exponent. */
const NUMERAL = /-?\d+(?:(?:\.\d*)?e[-+]?\d+|\.\d+)?(?![\w\\\x80-\xff])/iy
const FIRST_NUMERAL = /-?\d+(?:\.\d+)?(?:e-?\d+)?(?![\w\\\x80-\xff])/iy
const TERM = /[\w\x80-\xff]+|\\[\t-\r -/:-@[-`{-~]/y

/** Where the word ends that begins `at`. Unlike in a document, only blanks and punctuation have escapes. */
function termEnd(text: string, at: number): number {
  let end = at
  for (TERM.lastIndex = at; TERM.test(text);) end = TERM.lastIndex
  return end
}

export class Scanner {
  at = 0
  /** The bytes of parameters that have been put in. */
  substituted = 0
  readonly text: string
  readonly isFirstDialect: boolean
  private readonly parameters: ReadonlyMap<string, string>

  constructor(text: string, { dialect, parameters }: QueryOptions) {
    this.text = text
    this.isFirstDialect = dialect === 1
    this.parameters = parameters
  }

  /** The next character; '' at the end. */
  get next(): string {
    return this.text.charAt(this.at)
  }

  get isAtQuote(): boolean {
    return this.next === '"' || (this.next === "'" && !this.isFirstDialect)
  }

  /** At a quote: whether a `*` follows its partner. */
  get isAtQuotedPrefix(): boolean {
    const end = this.closingQuote()
    return !this.isFirstDialect && end > this.at + 1 && this.text[end + 1] === '*'
  }

  get isAtNumeral(): boolean {
    return this.numeralEnd(this.at) > this.at
  }

  /** Whether a word or number is next that is no pattern. */
  get isAtPlainWord(): boolean {
    const end = this.wordEnd(this.at)
    return end > this.at && this.text[end] !== '*'
  }

  /** Whether a `*` is next that begins no pattern. */
  get isAtLoneStar(): boolean {
    const after = this.at + 1
    return this.next === '*' && !/[$"']/.test(this.text.charAt(after)) && this.wordEnd(after) === after
  }

  get isAtWildcard(): boolean {
    const { text, at } = this
    const quote = text[at + 1]
    if (this.isFirstDialect || this.next !== 'w') return false
    return (quote === "'" || quote === '"') && text.includes(quote, at + 2)
  }

  get isAtPattern(): boolean {
    if (this.isAtQuote) return this.isAtQuotedPrefix
    return this.next === '%' || this.isAtWildcard || this.text[this.wordEnd(this.at)] === '*'
  }

  /** Whether `$` and the name of a parameter stand there. */
  hasParameterAt(at: number): boolean {
    const { text } = this
    return (
      !this.isFirstDialect &&
      text[at] === '$' &&
      this.parameters.has(text.slice(at + 1, termEnd(text, at + 1)))
    )
  }

  /** Goes to the next clause, operator or closing mark, and returns its first character. */
  skip(): string {
    for (;;) {
      this.match(BETWEEN_CLAUSES)
      if (this.next !== "'" || (!this.isFirstDialect && this.closingQuote() >= 0)) return this.next
      this.at++
    }
  }

  skipBlanks(): this {
    this.match(BLANKS)
    return this
  }

  take(mark: string): boolean {
    if (!this.text.startsWith(mark, this.at)) return false
    this.at += mark.length
    return true
  }

  /** After blanks. */
  expect(mark: string): void {
    if (!this.skipBlanks().take(mark)) throw this.error()
  }

  /** Passes what a sticky pattern matches here; null if it does not. */
  match(pattern: RegExp): string | null {
    pattern.lastIndex = this.at
    if (!pattern.test(this.text)) return null
    return this.text.slice(this.at, (this.at = pattern.lastIndex))
  }

  /** Without its escapes. */
  word(): string {
    const end = termEnd(this.text, this.at)
    if (end === this.at) throw this.error()
    return unescaped(this.text.slice(this.at, (this.at = end)))
  }

  wordOrNumeral(): string {
    return this.isAtNumeral ? this.text.slice(this.at, (this.at = this.numeralEnd(this.at))) : this.word()
  }

  /** A word, a text in quotes, or the value of `$name`. */
  value(): string {
    if (this.isAtQuote && !this.isFirstDialect) return this.inQuotes()
    if (this.next !== '$' || this.isFirstDialect) return this.word()
    this.at++
    const name = this.word()
    const value = this.parameters.get(name)
    if (value === undefined) throw new SearchError(`Parameter not found ${quoted(name)}`)
    if ((this.substituted += value.length) <= SUBSTITUTED_BYTES_MAX) return value
    throw new SearchError(`ERR Parameters may put at most ${SUBSTITUTED_BYTES_MAX} bytes into a query`)
  }

  /** What stands between the quote that is next and its partner, with its escapes. */
  inQuotes(): string {
    const end = this.closingQuote()
    if (end < 0) throw this.error()
    return this.text.slice(this.at + 1, (this.at = end + 1) - 1)
  }

  skipToNumber(): string {
    this.match(BETWEEN_NUMBERS)
    return this.next
  }

  /** A number or a parameter, with a sign; `(` before it, or in the parameter, if `mayExclude`. */
  bound(mayExclude = true): { readonly value: number; readonly isExcluded: boolean } {
    this.skipToNumber()
    const began = this.at
    let isExcluded = this.take('(')
    const sign = (this.match(SIGNS) ?? '').split('-').length % 2 === 0 ? -1 : 1
    const name = this.next === '$' ? this.text.slice(this.at + 1, termEnd(this.text, this.at + 1)) : null
    let text = name === null ? (this.match(NUMBER) ?? '') : this.value()
    if (text.startsWith('(')) [text, isExcluded] = [text.slice(1), true]
    const value = sign * numberOf(text)
    if (Number.isNaN(value) && name !== null)
      throw new SearchError(`Invalid numeric value (${text.slice(0, 128)}) for parameter ${quoted(name)}`)
    if (Number.isNaN(value) || (isExcluded && !mayExclude)) throw this.error(began)
    return { value, isExcluded }
  }

  number(): number {
    return this.bound(false).value
  }

  error(at: number = this.at, what = 'Syntax error'): SearchError {
    const near = this.text.slice(at, Math.min(at + 32, Math.max(at + 1, termEnd(this.text, at))))
    const hint = this.isFirstDialect && VECTOR_CLAUSE.test(this.text) ? '; vectors need DIALECT 2' : ''
    return new SearchError(`${what} at offset ${at} near ${near || 'the end'}${hint}`)
  }

  private numeralEnd(at: number): number {
    const numeral = this.isFirstDialect ? FIRST_NUMERAL : NUMERAL
    numeral.lastIndex = at
    return numeral.test(this.text) ? numeral.lastIndex : at
  }

  private wordEnd(at: number): number {
    return Math.max(this.numeralEnd(at), termEnd(this.text, at))
  }

  private closingQuote(): number {
    const { text, next } = this
    for (let at = this.at + 1; at < text.length; at++) {
      if (text[at] === next) return at
      if (text[at] === '\\') at++
    }
    return -1
  }
}
