/**
 * The FILTER expression of VSIM. It is compiled to postfix order (Dijkstra's shunting yard), so that neither
 * compiling nor running it recurses, however deep it is.
 */
import { latin1Bytes } from '../../../shared/bytes/text.ts'
import { AttributeReader, LITERALS, unescaped, type Value } from './attributes.ts'
import { ATTRIBUTES_BYTES_MAX, FILTER_READS_MAX, VectorSetError } from './limits.ts'
import { BINARY_OPERATORS, isTrue, NOT, type Operator, POWER } from './operators.ts'

const BLANKS = /[ \t-\r]*/y
const NUMBER = /-?\d+(\.\d*)?([eE][-+]?\d+)?/y
const SELECTOR = /\.[\w-]*/y
const LITERAL = /(true|false|null)(?![a-zA-Z])/y
const NEGATION = /!|not(?![a-zA-Z])/y
const BINARY = /\*\*|[<>=!]=|&&|\|\||[-+*/%<>]|(and|or|in)(?![a-zA-Z])/y
const SHOWN_MAX = 256

/** Applies an operator, or pushes a member of the attributes, or else a constant. */
interface Step {
  readonly operator: Operator | null
  readonly member: Uint8Array | null
  readonly constant: Value
}

const reader = new AttributeReader()

export class Filter {
  /** Of its text, as a measure of its work. */
  readonly length: number
  /** The most bytes of attributes that `accepts` has read so far. */
  bytesRead = 0
  private readonly steps: readonly Step[]
  private readonly members: number
  private readonly stack: Value[] = []

  /** @throws a VectorSetError for a mistake in the text */
  constructor(text: string) {
    this.length = text.length
    this.steps = new Compiler(text).compile()
    this.members = this.steps.filter(({ member }) => member !== null).length
  }

  /**
   * For the attributes `bytes[at, at + length)`. False if there are none, or they lack a member that it
   * names.
   * @throws a VectorSetError if they are too long for it
   */
  accepts(bytes: Uint8Array, at: number, length: number): boolean {
    if (length === 0) return false
    const { stack } = this
    const end = at + Math.min(length, ATTRIBUTES_BYTES_MAX)
    const reads = this.members * (end - at)
    if (reads > FILTER_READS_MAX)
      throw new VectorSetError(
        `ERR attributes of ${length} bytes are too long for a FILTER that names ${this.members} members`,
      )
    this.bytesRead += reads
    let top = -1
    for (const { operator, member, constant } of this.steps) {
      if (operator === null) {
        const value = member === null ? constant : reader.member(bytes, at, end, member)
        if (value === undefined) return false
        stack[++top] = value
      } else {
        const right = stack[top]!
        if (operator !== NOT) top--
        stack[top] = operator.apply(stack[top]!, right)
      }
    }
    return isTrue(stack[0]!)
  }
}

class Compiler {
  private readonly text: string
  private at = 0
  private readonly steps: Step[] = []
  /** Operators whose right side is not complete; null for a parenthesis. */
  private readonly waiting: (Operator | null)[] = []

  constructor(text: string) {
    this.text = text
  }

  compile(): Step[] {
    const { waiting } = this
    for (;;) {
      this.operand()
      while (this.take(')')) {
        this.release(0)
        if (waiting.pop() === undefined) this.fail(this.at - 1)
      }
      if (this.at === this.text.length) break
      const operator = BINARY_OPERATORS.get(this.match(BINARY) ?? this.fail())!
      this.release(operator === POWER ? operator.precedence + 1 : operator.precedence)
      waiting.push(operator)
    }
    this.release(0)
    return waiting.length === 0 ? this.steps : this.fail()
  }

  /** Reads a value, and the parentheses and negations before it. */
  private operand(): void {
    for (;;) {
      if (this.take('(')) this.waiting.push(null)
      else if (this.match(NEGATION) !== null) this.waiting.push(NOT)
      else break
    }
    const selector = this.match(SELECTOR)
    if (selector !== null)
      this.steps.push({ operator: null, member: latin1Bytes(selector.slice(1)), constant: null })
    else
      this.steps.push({
        operator: null,
        member: null,
        constant: this.take('[') ? this.list() : this.scalar(),
      })
  }

  /** Emits the waiting operators of at least this precedence, back to a parenthesis. */
  private release(precedence: number): void {
    const { waiting } = this
    while ((waiting.at(-1)?.precedence ?? -1) >= precedence)
      this.steps.push({ operator: waiting.pop()!, member: null, constant: null })
  }

  private list(): Value[] {
    const items: Value[] = []
    while (!this.take(']')) {
      items.push(this.scalar())
      if (!this.take(',') && this.text[this.at] !== ']') this.fail()
    }
    return items
  }

  private scalar(): Value {
    if (this.take('"') || this.take("'")) return this.string()
    const number = this.match(NUMBER)
    return number === null ? LITERALS.get(this.match(LITERAL) ?? this.fail())! : Number(number)
  }

  private string(): string {
    const { text, at: start } = this
    let end = start
    while (end < text.length && text[end] !== text[start - 1]) end += text[end] === '\\' ? 2 : 1
    if (end >= text.length) this.fail(start - 1)
    this.at = end + 1
    return unescaped(text.slice(start, end))
  }

  /** Passes white space, and then this character if it is next. */
  private take(character: string): boolean {
    this.match(BLANKS)
    if (this.text[this.at] !== character) return false
    this.at++
    return true
  }

  private match(pattern: RegExp): string | null {
    const { text, at } = this
    pattern.lastIndex = at
    if (!pattern.test(text)) return null
    this.at = pattern.lastIndex
    return text.slice(at, this.at)
  }

  /** Shows the text from a position on, or all of it if it ends too early. */
  private fail(at = this.at): never {
    const from = at < this.text.length ? at : 0
    throw new VectorSetError(
      `ERR syntax error in FILTER expression near: ${this.text.slice(from, from + SHOWN_MAX)}`,
    )
  }
}
