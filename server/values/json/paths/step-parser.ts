/** The steps of a path, and the logic of its filters. A subclass parses what `&&` and `||` combine. */
import { latin1Bytes } from '../../../../shared/bytes/text.ts'
import { JsonError, LOADED_DEPTH_MAX } from '../limits.ts'
import { JsonParser } from '../parse.ts'
import { type Filter, holds, type Selector, type Step } from '../select.ts'

const INTEGER = /[-+]?\d+/y
export const LITERAL: RegExp = /-?\d+(\.\d+)?([eE][-+]?\d+)?|true|false|null/y
export const QUOTED: RegExp = /"([^"\\]|\\.)*"|'([^'\\]|\\.)*'/sy

const literals = new JsonParser()

export function negated(test: Filter): Filter {
  return (text, current, root) => !holds(test, text, current, root)
}

export abstract class StepParser {
  /** A name without quotes. */
  protected abstract readonly name: RegExp
  protected abstract readonly nestingMax: number
  protected at = 0
  private readonly text: string
  /** Where the text begins in the path. */
  private readonly offset: number
  private nesting = 0

  constructor(text: string, offset: number) {
    this.text = text
    this.offset = offset
  }

  protected abstract test(): Filter
  protected abstract index(index: number): Selector

  protected end(): void {
    if (this.at < this.text.length) this.fail("'.' or '['")
  }

  protected steps(): Step[] {
    const steps: Step[] = []
    for (let step = this.step(); step !== null; step = this.step()) steps.push(step)
    return steps
  }

  protected step(): Step | null {
    const descends = this.takes('..')
    const hasDot = descends || this.takes('.')
    if (this.takes('[')) return { descends, selectors: this.bracketed() }
    return hasDot ? { descends, selectors: [this.bare() ?? this.fail("a name, '*' or '['")] } : null
  }

  /** A selector without brackets. */
  protected bare(): Selector | null {
    if (this.takes('*')) return { is: 'all' }
    const name = this.match(this.name)
    return name === null ? null : this.named(`"${name}"`)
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
    if (!this.takes(':')) return this.index(from ?? this.fail("a quoted name, a number, '*' or '?'"))
    const to = this.integer() ?? Infinity
    const step = (this.takes(':') ? this.integer() : null) ?? 1
    return step > 0 ? { is: 'slice', from: from ?? 0, to, step } : this.fail('a step above 0')
  }

  private named(quoted: string): Selector {
    return { is: 'name', name: this.string(quoted) }
  }

  /** A backslash that begins no escape of JSON is an ordinary character, as in regular expressions. */
  protected string(quoted: string): Uint8Array {
    const inner = quoted
      .slice(1, -1)
      // biome-ignore lint/suspicious/noControlCharactersInRegex: JSON allows them only as escapes.
      .replace(/\\(u[\da-fA-F]{4}|["'\\/bfnrt])|["\\\x00-\x1f]/g, (all, escaped) => {
        if (escaped === undefined) return JSON.stringify(all).slice(1, -1)
        return escaped === "'" ? escaped : all
      })
    return this.literal(`"${inner}"`)
  }

  protected literal(text: string): Uint8Array {
    literals.parse(latin1Bytes(text), 0, text.length, LOADED_DEPTH_MAX)
    return literals.take().bytes
  }

  private either(): Filter {
    const tests = this.nested(() => this.separated('||', () => this.both()))
    if (tests.length === 1) return tests[0]!
    return (text, current, root) => tests.some(test => holds(test, text, current, root))
  }

  private both(): Filter {
    const tests = this.separated('&&', () => this.test())
    if (tests.length === 1) return tests[0]!
    return (text, current, root) => tests.every(test => holds(test, text, current, root))
  }

  /** A filter in parentheses, if one begins here. */
  protected group(): Filter | null {
    if (!this.takes('(')) return null
    const test = this.either()
    return this.takes(')') ? test : this.fail("a comparison, '&&', '||' or ')'")
  }

  protected separated<T>(separator: string, one: () => T): T[] {
    const all = [one()]
    while (this.takes(separator)) all.push(one())
    return all
  }

  protected nested<T>(parse: () => T): T {
    if (++this.nesting > this.nestingMax)
      this.fail(`at most ${this.nestingMax} filters, parentheses and brackets inside each other`)
    const result = parse()
    this.nesting--
    return result
  }

  private integer(): number | null {
    const text = this.match(INTEGER)
    return text === null ? null : Number(text)
  }

  protected takes(word: string): boolean {
    while (this.text[this.at] === ' ') this.at++
    if (!this.text.startsWith(word, this.at)) return false
    this.at += word.length
    return true
  }

  protected match(pattern: RegExp): string | null {
    this.takes('')
    pattern.lastIndex = this.at
    const found = pattern.exec(this.text)?.[0] ?? null
    this.at += found?.length ?? 0
    return found
  }

  protected fail(expected: string): never {
    const position = Math.max(0, this.offset + this.at)
    throw new JsonError(`ERR Error occurred on position ${position} of the path, expected ${expected}`)
  }
}
