/** Splits JSON into tokens, as leniently as cjson. A zero byte ends the text. */
import { failure } from '../../runtime/errors.ts'
import { spend } from '../../runtime/machine.ts'
import { scanNumber, scanned } from '../../runtime/number-parse.ts'
import { STRETCH } from '../../runtime/stretches.ts'
import { Parts, TextBuilder } from '../../runtime/text-builder.ts'
import { JSON_NULL, type Value } from '../../runtime/values.ts'

/** A sign is its own code; these are the other tokens. */
export const END = 0
export const STRING = 34
/** A number, `true`, `false` or `null`. */
export const SIMPLE = 1
const WRONG = 2
/** The first part of a string with many escapes, which `readOn` continues. */
export const UNFINISHED = 3

const NAMES: Record<number, string> = {
  [END]: 'T_END',
  [STRING]: 'T_STRING',
  [UNFINISHED]: 'T_STRING',
  44: 'T_COMMA',
  58: 'T_COLON',
  91: 'T_ARR_BEGIN',
  93: 'T_ARR_END',
  123: 'T_OBJ_BEGIN',
  125: 'T_OBJ_END',
}
const UNESCAPED = new Map([...'"\\/bfnrt'].map((letter, i) => [letter, '"\\/\b\f\n\r\t'.charCodeAt(i)]))
/** The beginnings of what strtod reads and JSON does not allow. */
const NOT_JSON = /\+|-?(?:0[x\d]|inf|nan)/iy
const CODE_POINT = /\\u(?:(d[89ab][\da-f]{2})\\u(d[c-f][\da-f]{2})|(?!d[89a-f])([\da-f]{4}))/iy
const PLAIN = /[^"\\\0]*/y
/** After so many bytes of a string, a regular expression finds its end faster. */
const SHORT = 24

export class JsonTokens {
  declare readonly text: string
  declare readonly parts: Parts
  /** Where the last token begins, and the offset after it. */
  declare start: number
  declare at: number
  /** Its value; for a wrong one, what is wrong. */
  declare value: Value
  declare readonly lenient: boolean
  /** What has been read of an unfinished string. */
  declare unfinished: TextBuilder | null

  constructor(text: string, lenient: boolean) {
    this.text = text
    this.parts = new Parts(text)
    this.start = 0
    this.at = 0
    this.value = null
    this.lenient = lenient
    this.unfinished = null
  }

  next(): number {
    const { text } = this
    let { at } = this
    let code: number
    do code = at++ < text.length ? text.charCodeAt(at - 1) : END
    while (code === 32 || code === 10 || code === 13 || code === 9)
    this.start = at - 1
    this.at = at
    if (code === STRING) return this.string()
    if (code === 44 || code === 58 || (code | 32) === 123 || (code | 32) === 125 || code === END) return code
    if ((code >= 48 && code <= 57) || code === 45) return this.number()
    if (text.startsWith('true', at - 1)) return this.simple(true, at + 3)
    if (text.startsWith('false', at - 1)) return this.simple(false, at + 4)
    if (text.startsWith('null', at - 1)) return this.simple(JSON_NULL, at + 3)
    return this.lenient && this.isNotJson() ? this.number() : this.wrong('invalid token', at - 1)
  }

  /** The error for the last token. */
  unexpected(token: number, expected: string): unknown {
    const { value, start } = this
    const simple = typeof value === 'number' ? 'T_NUMBER' : value === JSON_NULL ? 'T_NULL' : 'T_BOOLEAN'
    const found = token === WRONG ? value : (NAMES[token] ?? simple)
    return failure(`Expected ${expected} but found ${found} at character ${start + 1}`)
  }

  private simple(value: Value, end: number): number {
    this.value = value
    this.at = end
    return SIMPLE
  }

  private wrong(what: string, at: number): number {
    this.value = what
    this.start = at
    return WRONG
  }

  private isNotJson(): boolean {
    NOT_JSON.lastIndex = this.start
    return NOT_JSON.test(this.text)
  }

  private number(): number {
    const { start } = this
    const n = scanNumber(this.text, start)
    if (scanned.end === start || (!this.lenient && this.isNotJson()))
      return this.wrong('invalid number', start)
    return this.simple(n, scanned.end)
  }

  /** The offset of the next quote, backslash or end. */
  private plainEnd(from: number): number {
    const { text } = this
    const end = Math.min(text.length, from + SHORT)
    for (let at = from; at < end; at++) {
      const code = text.charCodeAt(at)
      if (code === STRING || code === 92 || code === END) return at
    }
    PLAIN.lastIndex = end
    PLAIN.test(text)
    return PLAIN.lastIndex
  }

  private string(): number {
    const { text, at } = this
    const end = this.plainEnd(at)
    if (end === text.length || text.charCodeAt(end) !== STRING) return this.escapedString(new TextBuilder())
    this.value = this.parts.next(at, end)
    this.at = end + 1
    return STRING
  }

  /** Reads the next stretch of an unfinished string; returns what the token is now. */
  readOn(): number {
    return this.escapedString(this.unfinished!)
  }

  private escapedString(built: TextBuilder): number {
    const { text } = this
    let { at } = this
    for (let escapes = 0; escapes < STRETCH; escapes++) {
      const end = this.plainEnd(at)
      built.part(text, at, end)
      if (text[end] === '"') {
        this.value = built.finish()
        this.at = end + 1
        return STRING
      }
      if (text[end] !== '\\') return this.wrong('unexpected end of string', end)
      const letter = text.charAt(end + 1)
      at = letter === 'u' ? this.codePoint(built, end) : end + 2
      if (at === end) return this.wrong('invalid unicode escape code', end)
      if (letter === 'u') continue
      if (!UNESCAPED.has(letter)) return this.wrong('invalid escape code', end)
      built.byte(UNESCAPED.get(letter)!)
    }
    this.at = at
    this.unfinished = built
    spend(STRETCH)
    return UNFINISHED
  }

  /** Adds the UTF-8 of a `\u` escape, or of two that are a pair; returns the offset after them. */
  private codePoint(built: TextBuilder, at: number): number {
    CODE_POINT.lastIndex = at
    const found = CODE_POINT.exec(this.text)
    if (found === null || found[0].includes('U')) return at
    const [whole, high, low, single] = found
    const unit = (digits: string | undefined): number => Number.parseInt(digits!, 16)
    const code =
      single !== undefined ? unit(single) : 0x10000 + ((unit(high) & 0x3ff) << 10) + (unit(low) & 0x3ff)
    const more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3
    built.byte(more === 0 ? code : (0xff80 >> more) | (code >> (6 * more)))
    for (let i = more - 1; i >= 0; i--) built.byte(0x80 | ((code >> (6 * i)) & 0x3f))
    return at + whole.length
  }
}
