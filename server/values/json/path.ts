/**
 * Parses paths. One that begins with `$` stands for all its matches; a legacy path, such as `.a[0]` or `a`,
 * for one. The grammar is that of Redis 8.8, not RFC 9535: names without quotes may hold some punctuation.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { JsonError, PATH_BYTES_MAX } from './limits.ts'
import { JsonParser } from './parse.ts'
import { JsonText } from './text.ts'

export type Selector =
  /** With quotes, as it is stored. */
  | { readonly is: 'name'; readonly name: Uint8Array }
  | { readonly is: 'index'; readonly index: number }
  | { readonly is: 'slice'; readonly from: number; readonly to: number; readonly step: number }
  | { readonly is: 'all' }
  | { readonly is: 'filter'; readonly test: Test }

export interface Step {
  /** Whether the selectors also apply to everything inside a value (`..`). */
  readonly descends: boolean
  readonly selectors: readonly Selector[]
}

export type Term = JsonText | { readonly isRelative: boolean; readonly steps: readonly Step[] }
export type Comparison = '==' | '!=' | '<' | '<=' | '>' | '>=' | '=~'

export type Test =
  | { readonly is: 'some' | 'every'; readonly tests: readonly Test[] }
  | { readonly is: 'not'; readonly test: Test }
  | { readonly is: 'present'; readonly term: Term }
  | { readonly is: 'comparison'; readonly how: Comparison; readonly left: Term; readonly right: Term }

export interface Path {
  /** As it was given, in Latin-1. */
  readonly source: string
  readonly isLegacy: boolean
  /** None for the root. */
  readonly steps: readonly Step[]
}

const NAME = /[\w\-+/:#%$^\x80-\xff]+/y
const INTEGER = /[-+]?\d+/y
const LITERAL = /-?\d+(\.\d+)?([eE][-+]?\d+)?|true|false|null/y
const COMPARISON = /==|!=|<=|>=|=~|<|>/y
const QUOTED = /"([^"\\]|\\.)*"|'([^'\\]|\\.)*'/sy
const NESTING_MAX = 32

/** The paths that were used last, which applications repeat. */
const known = new Map<string, Path>()
const KNOWN = { paths: 256, bytes: 256 }

/** @throws JsonError */
export function parsePath(source: string): Path {
  let path = known.get(source)
  if (path !== undefined) return path
  if (source.length > PATH_BYTES_MAX)
    throw new JsonError(`ERR a path may have at most ${PATH_BYTES_MAX} bytes`)
  const isLegacy = !/^\$($|[.[])/.test(source)
  const rest = !isLegacy
    ? source.slice(1)
    : source === '.'
      ? ''
      : /^[.[]/.test(source)
        ? source
        : `.${source}`
  path = { source, isLegacy, steps: new PathParser(rest, source.length - rest.length).whole() }
  if (known.size === KNOWN.paths) known.clear()
  if (source.length <= KNOWN.bytes) known.set(source, path)
  return path
}

const literals = new JsonParser()

class PathParser {
  private readonly text: string
  /** Where the text begins in the path. */
  private readonly offset: number
  private at = 0
  private nesting = 0

  constructor(text: string, offset: number) {
    this.text = text
    this.offset = offset
  }

  whole(): Step[] {
    const steps = this.steps()
    if (this.at < this.text.length) this.fail("'.' or '['")
    return steps
  }

  private steps(): Step[] {
    const steps: Step[] = []
    for (;;) {
      const descends = this.takes('..')
      const hasDot = descends || this.takes('.')
      if (this.takes('[')) steps.push({ descends, selectors: this.bracketed() })
      else if (!hasDot) return steps
      else if (this.takes('*')) steps.push({ descends, selectors: [{ is: 'all' }] })
      else
        steps.push({
          descends,
          selectors: [this.named(`"${this.match(NAME) ?? this.fail("a name, '*' or '['")}"`)],
        })
    }
  }

  private bracketed(): Selector[] {
    const selectors = [this.selector()]
    while (this.takes(',')) selectors.push(this.selector())
    if (!this.takes(']')) this.fail("',' or ']'")
    return selectors
  }

  private selector(): Selector {
    if (this.takes('*')) return { is: 'all' }
    if (this.takes('?')) return { is: 'filter', test: this.either() }
    const quoted = this.match(QUOTED)
    if (quoted !== null) return this.named(quoted)
    const from = this.integer()
    if (!this.takes(':'))
      return { is: 'index', index: from ?? this.fail("a quoted name, a number, '*' or '?'") }
    const to = this.integer() ?? Infinity
    const step = (this.takes(':') ? this.integer() : null) ?? 1
    return step > 0 ? { is: 'slice', from: from ?? 0, to, step } : this.fail('a step above 0')
  }

  private named(quoted: string): Selector {
    return { is: 'name', name: this.string(quoted) }
  }

  /** A backslash that begins no escape of JSON is an ordinary character, as in regular expressions. */
  private string(quoted: string): Uint8Array {
    const inner = quoted
      .slice(1, -1)
      // biome-ignore lint/suspicious/noControlCharactersInRegex: JSON allows them only as escapes.
      .replace(/\\(u[\da-fA-F]{4}|["'\\/bfnrt])|["\\\x00-\x1f]/g, (all, escaped) => {
        if (escaped === undefined) return JSON.stringify(all).slice(1, -1)
        return escaped === "'" ? escaped : all
      })
    return this.literal(`"${inner}"`)
  }

  private literal(text: string): Uint8Array {
    literals.parse(latin1Bytes(text), 0, text.length, 0)
    return literals.take().bytes
  }

  private either(): Test {
    if (++this.nesting > NESTING_MAX)
      this.fail(`at most ${NESTING_MAX} filters and parentheses inside each other`)
    const tests = [this.both()]
    while (this.takes('||')) tests.push(this.both())
    this.nesting--
    return tests.length === 1 ? tests[0]! : { is: 'some', tests }
  }

  private both(): Test {
    const tests = [this.test()]
    while (this.takes('&&')) tests.push(this.test())
    return tests.length === 1 ? tests[0]! : { is: 'every', tests }
  }

  private test(): Test {
    return this.takes('!') ? { is: 'not', test: this.plainTest() } : this.plainTest()
  }

  private plainTest(): Test {
    if (this.takes('(')) {
      const test = this.either()
      return this.takes(')') ? test : this.fail("a comparison, '&&', '||' or ')'")
    }
    const left = this.term()
    const how = this.match(COMPARISON) as Comparison | null
    return how === null ? { is: 'present', term: left } : { is: 'comparison', how, left, right: this.term() }
  }

  private term(): Term {
    const isRelative = this.takes('@')
    if (isRelative || this.takes('$')) return { isRelative, steps: this.steps() }
    const quoted = this.match(QUOTED)
    if (quoted !== null) return JsonText.of(this.string(quoted))
    return JsonText.of(this.literal(this.match(LITERAL) ?? this.fail("'@', '$' or a value")))
  }

  private integer(): number | null {
    const text = this.match(INTEGER)
    return text === null ? null : Number(text)
  }

  private takes(word: string): boolean {
    while (this.text[this.at] === ' ') this.at++
    if (!this.text.startsWith(word, this.at)) return false
    this.at += word.length
    return true
  }

  private match(pattern: RegExp): string | null {
    this.takes('')
    pattern.lastIndex = this.at
    const found = pattern.exec(this.text)?.[0] ?? null
    this.at += found?.length ?? 0
    return found
  }

  private fail(expected: string): never {
    const position = Math.max(0, this.offset + this.at)
    throw new JsonError(`ERR Error occurred on position ${position} of the path, expected ${expected}`)
  }
}
