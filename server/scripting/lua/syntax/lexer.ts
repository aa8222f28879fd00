/** Splits Lua source into tokens (section 2.1 of the reference manual). */
import { LuaError, type Source, vm } from '../runtime/machine.ts'
import { allocate } from '../runtime/memory.ts'
import { isBlank, parseNumber } from '../runtime/number-parse.ts'
import { beforeZero, TextBuilder } from '../runtime/text-builder.ts'

const KEYWORDS = new Set([
  ...'and break do else elseif end false for function if in'.split(' '),
  ...'local nil not or repeat return then true until while'.split(' '),
])
const ESCAPES = new Map([...'abfnrtv'].map((letter, i) => [letter, [7, 8, 12, 10, 13, 9, 11][i]!]))
const NAME = /\w*/y
const NUMERAL = /[\d.]*(?:[eE][-+]?)?\w*/y
const OPERATOR = /[=~<>]=|\.{1,3}/y
const DIGITS = /\d{1,3}/y
const BLANKS = /[ \t\v\f]*/y
const EQUALS = /=*/y
const REST_OF_LINE = /[^\n\r]*/y
const PLAIN = /[^\n\r\\'"]*/y
const LONG_PLAIN = /[^\n\r\]]*/y
/** What the tree and the compiled code take for one token, bytes. */
export const TOKEN_BYTES = 64
/**
 * Parsing cannot be suspended, so its work has a limit. A line, a comment, or an escape in a string is one
 * step.
 */
const TOKEN_STEPS = 4
const TOKENS_MAX = 4_000_000

export interface Token {
  /** A keyword, an operator, or one of `<name>`, `<number>`, `<string>` and `<eof>`. */
  readonly type: string
  /** A name, the value of a string, or a numeral. */
  readonly text: string
  /** What stands before and after the value of a string. */
  readonly opening: string
  readonly closing: string
}

function token(type: string, text = '', opening = '', closing = opening): Token {
  return { type, text, opening, closing }
}

function isDigit(c: string): boolean {
  return c >= '0' && c <= '9'
}

function isLineEnd(c: string): boolean {
  return c === '\n' || c === '\r'
}

export class Lexer {
  token = token('<eof>')
  /** The line that reading has reached, and the one that it had reached before the last `next`. */
  line = 1
  lastLine = 1
  count = 0
  private readonly text: string
  private readonly source: Source
  private at = 0
  private steps = 0
  private ahead: Token | null = null

  constructor(text: string, source: Source) {
    this.text = text
    this.source = source
  }

  next(): void {
    allocate(TOKEN_BYTES * 2)
    this.count++
    this.took(TOKEN_STEPS)
    this.lastLine = this.line
    this.token = this.ahead ?? this.scan()
    this.ahead = null
  }

  /** Counts work of the lexer or the parser. @throws when the chunk has taken too much */
  took(steps: number): void {
    this.steps += steps
    if (this.steps > TOKENS_MAX * TOKEN_STEPS)
      throw this.error(`chunk is too long (limit is ${TOKENS_MAX} tokens)`)
  }

  peek(): Token {
    this.ahead ??= this.scan()
    return this.ahead
  }

  /** An error near the current token. */
  unexpected(message: string): LuaError {
    const { type, text, opening, closing } = this.token
    if (text !== '' || opening !== '') return this.error(message, opening + text + closing)
    const code = type.charCodeAt(0)
    if (code === 0) return this.error(message)
    return this.error(message, code < 32 || code === 127 ? `char(${code})` : type)
  }

  error(message: string, near?: string): LuaError {
    const where = near === undefined ? '' : ` near '${beforeZero(near)}'`
    return new LuaError(`${shownName(this.source.name, 80)}:${this.line}: ${message}${where}`, vm.site)
  }

  /** The character at an offset from the position; empty after the end. */
  private char(offset = 0): string {
    return this.text.charAt(this.at + offset)
  }

  /** Passes what a sticky pattern matches here, and returns it. */
  private take(pattern: RegExp): string {
    const from = this.at
    pattern.lastIndex = from
    if (pattern.test(this.text)) this.at = pattern.lastIndex
    return this.text.slice(from, this.at)
  }

  private passLineEnd(): void {
    const second = this.char(1)
    this.at += isLineEnd(second) && second !== this.char() ? 2 : 1
    this.line++
    this.took(1)
  }

  private passBlanks(): void {
    if (isBlank(this.text.charCodeAt(++this.at))) this.take(BLANKS)
  }

  private scan(): Token {
    for (;;) {
      const c = this.char()
      if (c === '') return token('<eof>')
      if (isLineEnd(c)) this.passLineEnd()
      else if (isBlank(c.charCodeAt(0))) this.passBlanks()
      else if (c === '-' && this.char(1) === '-') this.comment()
      else return this.word(c)
    }
  }

  private comment(): void {
    this.at += 2
    this.took(1)
    const bracket = this.char() === '[' ? this.bracket() : ''
    if (bracket.length > 1 && bracket.endsWith('[')) this.longText(bracket, 'comment')
    else this.take(REST_OF_LINE)
  }

  private word(c: string): Token {
    if (isDigit(c) || (c === '.' && isDigit(this.char(1)))) {
      const numeral = this.take(NUMERAL)
      if (parseNumber(numeral) === null) throw this.error('malformed number', numeral)
      return token('<number>', numeral)
    }
    if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c === '_') {
      const name = this.take(NAME)
      return KEYWORDS.has(name) ? token(name) : token('<name>', name)
    }
    if (c === '"' || c === "'") return token('<string>', this.quoted(c), c)
    if (c === '[') {
      const bracket = this.bracket()
      if (bracket === '[') return token(bracket)
      if (!bracket.endsWith('[')) throw this.error('invalid long string delimiter', bracket)
      return token('<string>', this.longText(bracket, 'string'), bracket, bracket.replaceAll('[', ']'))
    }
    return token(this.take(OPERATOR) || this.text[this.at++]!)
  }

  /** Passes `[`, any `=`, and a second `[` if there is one. */
  private bracket(): string {
    this.at++
    const start = `[${this.take(EQUALS)}`
    if (this.char() !== '[') return start
    this.at++
    return `${start}[`
  }

  private longText(opening: string, what: 'string' | 'comment'): string {
    const closing = opening.replaceAll('[', ']')
    const built = new TextBuilder()
    if (isLineEnd(this.char())) this.passLineEnd()
    for (;;) {
      built.text(this.take(LONG_PLAIN))
      const c = this.char()
      if (c === '') throw this.error(`unfinished long ${what}`, '<eof>')
      if (this.text.startsWith(closing, this.at)) break
      built.text(isLineEnd(c) ? '\n' : c)
      if (isLineEnd(c)) this.passLineEnd()
      else {
        this.at++
        this.took(1)
      }
    }
    this.at += closing.length
    return built.finish()
  }

  private quoted(quote: string): string {
    const built = new TextBuilder()
    this.at++
    for (;;) {
      built.text(this.take(PLAIN))
      const c = this.char()
      if (c === '') throw this.error('unfinished string', '<eof>')
      if (isLineEnd(c)) throw this.error('unfinished string', quote + built.finish())
      this.at++
      if (c === quote) return built.finish()
      this.took(1)
      if (c !== '\\') built.text(c)
      else if (this.char() !== '') {
        const code = this.escape()
        if (code > 255) throw this.error('escape sequence too large', quote + built.finish())
        built.byte(code)
      }
    }
  }

  /** The byte that the text after a backslash stands for. */
  private escape(): number {
    const c = this.char()
    if (isDigit(c)) return Number(this.take(DIGITS))
    if (isLineEnd(c)) {
      this.passLineEnd()
      return 10
    }
    this.at++
    return ESCAPES.get(c) ?? c.charCodeAt(0)
  }
}

/** The name of a chunk as messages show it, which have `room` bytes for it. */
export function shownName(name: string, room: number): string {
  if (name[0] === '=') return name.slice(1, room)
  if (name[0] === '@') return name.length - 1 > room - 8 ? `...${name.slice(8 - room)}` : name.slice(1)
  const start = /^[^\n\r]*/.exec(name.slice(0, room - 17))![0]
  return `[string "${start}${start.length < name.length ? '...' : ''}"]`
}
