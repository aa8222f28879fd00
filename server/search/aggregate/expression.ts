/**
 * Compiles an expression of APPLY or FILTER into a function of a row, by precedence climbing. From the
 * weakest binding to the strongest: `||`, `&&`, `!`, comparisons, `+ -`, `* / %`, `^`, signs.
 */
import { lowerCase } from '../../../shared/bytes/ascii.ts'
import { SearchError } from '../error.ts'
import { FUNCTIONS } from './functions.ts'
import { compare, isTrue, normalised, type Property, plain, type Row, toNumber, type Value } from './value.ts'

export type Expression = (row: Row) => Value

/** What the names in an expression stand for. An unknown name throws. */
export interface Names {
  property(name: string): Property
  parameter(name: string): string
  /** A column with the words for which the document has matched; -1 if rows are not documents. */
  matchedWords?(): number
  /** A missing property is null instead of an error, and no comparison with it holds. */
  readonly isLenient?: boolean
}

/** A row passes through an expression in one step, and both parsing and evaluation are recursive. */
const TOKENS_MAX = 2048
const DEPTH_MAX = 128
/** Of the texts that the functions of one expression are given for one row. */
const READ_BYTES_MAX = 16 * 2 ** 20
const MATCHED_TERMS_MAX = 100

const NUMBER = String.raw`(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?`
const NAME = String.raw`[@$]?(?:[\w\x80-\xff]|\\.)+`
const TEXT = String.raw`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'`
const TOKEN = new RegExp(String.raw`[ \t-\r]*(${NUMBER}|${NAME}|${TEXT}|[<>=!]=|&&|\|\||[^ \t-\r]|$)`, 'sy')

interface Operator {
  readonly level: number
  join(left: Expression, right: Expression): Expression
}

const NOT_LEVEL = 3
const COMPARISON_LEVEL = 4
const POWER_LEVEL = 7

function numeric(value: Value): number {
  const number = toNumber(value)
  if (number === undefined) throw new SearchError('Could not convert value to a number')
  return number
}

function arithmetic(level: number, compute: (x: number, y: number) => number): Operator {
  return { level, join: (left, right) => row => compute(numeric(left(row)), numeric(right(row))) }
}

function comparison(holds: (order: number) => boolean, needsOrder = true): Operator {
  return {
    level: COMPARISON_LEVEL,
    join: (left, right) => row => {
      const a = left(row)
      const b = right(row)
      const order = compare(a, b)
      if (needsOrder && Number.isNaN(order) && (toNumber(a) === undefined || toNumber(b) === undefined))
        throw new SearchError('Error converting string or array to a number for a comparison')
      return Number(holds(order))
    },
  }
}

/** C's pow, which unlike JavaScript's has a result for 1 and -1 to an infinite power. */
function power(x: number, y: number): number {
  return x === 1 || (x === -1 && Math.abs(y) === Infinity) ? 1 : x ** y
}

const OPERATORS = new Map<string, Operator>([
  ['||', { level: 1, join: (left, right) => row => Number(isTrue(left(row)) || isTrue(right(row))) }],
  ['&&', { level: 2, join: (left, right) => row => Number(isTrue(left(row)) && isTrue(right(row))) }],
  ['==', comparison(order => order === 0, false)],
  ['!=', comparison(order => order !== 0, false)],
  ['<', comparison(order => order < 0)],
  ['<=', comparison(order => order <= 0)],
  ['>', comparison(order => order > 0)],
  ['>=', comparison(order => order >= 0)],
  ['+', arithmetic(5, (x, y) => x + y)],
  ['-', arithmetic(5, (x, y) => x - y)],
  ['*', arithmetic(6, (x, y) => x * y)],
  ['/', arithmetic(6, (x, y) => x / y)],
  ['%', arithmetic(6, (x, y) => x % y)],
  ['^', arithmetic(POWER_LEVEL, power)],
])

/** A backslash makes punctuation and blanks ordinary; before anything else it stays. */
function unescaped(text: string): string {
  return text.replace(/\\([ -/:-@[-`{-~])/g, '$1')
}

/** @throws SearchError */
export function compile(source: string, names: Names): Expression {
  return new Parser(source, names).whole()
}

class Parser {
  private readonly source: string
  private readonly names: Names
  /** The next token, '' at the end, and the offset behind it. */
  private token = ''
  private end = 0
  private tokens = 0
  private depth = 0
  /** While the compiled expression runs. */
  private readonly read = { bytes: 0 }
  /** The operands that are a property which may be missing, with their columns. */
  private readonly optional = new Map<Expression, number>()

  constructor(source: string, names: Names) {
    this.source = source
    this.names = names
    this.take()
  }

  whole(): Expression {
    const expression = this.binary(0)
    this.expect('')
    const { read } = this
    return row => {
      read.bytes = 0
      return expression(row)
    }
  }

  private take(): string {
    if (this.tokens++ > TOKENS_MAX + 1)
      throw new SearchError(`An expression may have at most ${TOKENS_MAX} tokens`)
    const taken = this.token
    TOKEN.lastIndex = this.end
    this.token = TOKEN.exec(this.source)![1]!
    this.end = TOKEN.lastIndex
    return taken
  }

  private skips(token: string): boolean {
    return this.token === token && this.take() === token
  }

  private expect(token: string): void {
    if (!this.skips(token)) this.fail()
  }

  private fail(): never {
    const { token, end } = this
    throw new SearchError(`Syntax error at offset ${end - token.length} near '${token.slice(0, 64)}'`)
  }

  /** An expression whose operators bind more strongly than `level`. */
  private binary(level: number): Expression {
    if (++this.depth > DEPTH_MAX) throw new SearchError(`An expression may be nested ${DEPTH_MAX} deep`)
    let left = this.operand()
    for (;;) {
      const operator = OPERATORS.get(this.token)
      if (operator === undefined || operator.level <= level) break
      this.take()
      // Only powers group to the right.
      left = this.joined(operator, left, this.binary(Math.min(operator.level, POWER_LEVEL - 1)))
    }
    this.depth--
    return left
  }

  private joined({ level, join }: Operator, left: Expression, right: Expression): Expression {
    const whole = join(left, right)
    const columns = [left, right].flatMap(operand => this.optional.get(operand) ?? [])
    if (level !== COMPARISON_LEVEL || columns.length === 0) return whole
    return row => (columns.some(column => row[column] === undefined) ? 0 : whole(row))
  }

  private operand(): Expression {
    const { token } = this
    if (this.skips('(')) {
      const inner = this.binary(0)
      this.expect(')')
      return inner
    }
    if (this.skips('!')) {
      const inner = this.binary(NOT_LEVEL)
      return row => Number(!isTrue(inner(row)))
    }
    if (this.skips('-') || this.skips('+')) {
      const [inner, sign] = [this.binary(POWER_LEVEL), token === '-' ? -1 : 1]
      return row => sign * numeric(inner(row))
    }
    if (/^@./s.test(token)) return this.property()
    const constant = this.constant()
    if (constant === undefined) return /^[A-Za-z_]/.test(token) ? this.call() : this.fail()
    this.take()
    return () => constant
  }

  private constant(): Value | undefined {
    const { token } = this
    if (/^\.?\d/.test(token)) return Number(token)
    if (/^["']./s.test(token)) return unescaped(token.slice(1, -1))
    if (/^\$./s.test(token)) return this.names.parameter(unescaped(token.slice(1)))
    if (lowerCase(token) === 'inf') return Infinity
    return token === 'NULL' ? null : undefined
  }

  private property(): Expression {
    const name = unescaped(this.take().slice(1))
    const { column, isFolded } = this.names.property(name)
    if (this.names.isLenient) {
      const operand: Expression = row => row[column] ?? null
      this.optional.set(operand, column)
      return operand
    }
    return row => {
      const value = row[column]
      if (value !== undefined) return isFolded ? normalised(value) : value
      throw new SearchError(
        `Could not find the value for a parameter name, consider using EXISTS if applicable for ${name}`,
      )
    }
  }

  private call(): Expression {
    const name = lowerCase(this.take())
    if (/^\w/.test(this.token)) this.fail()
    if (!this.skips('(')) throw new SearchError(`Unknown symbol '${name}'`)
    if (name === 'exists') return this.exists()
    if (name === 'matched_terms') return this.matchedTerms()
    if (name === 'case') {
      const [condition, then, otherwise] = this.arguments(name, [3, 3])
      return row => (isTrue(condition!(row)) ? then! : otherwise!)(row)
    }
    const builtin = FUNCTIONS.get(name)
    if (builtin === undefined) throw new SearchError(`Unknown function name '${name}'`)
    const args = this.arguments(name, builtin.arity)
    const { read } = this
    return row => {
      const values = args.map(arg => plain(arg(row)))
      for (const value of values) if (typeof value === 'string') read.bytes += value.length
      if (read.bytes <= READ_BYTES_MAX) return builtin.call(values, name)
      throw new SearchError(
        `The functions of an expression may read at most ${READ_BYTES_MAX} bytes of a row`,
      )
    }
  }

  private matchedTerms(): Expression {
    const [most] = this.arguments('matched_terms', [0, 1])
    const column = this.names.matchedWords?.() ?? -1
    return row => {
      const words = (row[column] ?? []) as string[]
      const count = toNumber(most?.(row)) ?? 0
      return words.length === 0
        ? null
        : words.slice(0, Math.min(count >= 1 ? count : Infinity, MATCHED_TERMS_MAX))
    }
  }

  private exists(): Expression {
    if (/^@./s.test(this.token) && /^[ \t-\r]*\)/.test(this.source.slice(this.end))) {
      const { column } = this.names.property(unescaped(this.take().slice(1)))
      this.take()
      return row => Number((row[column] ?? null) !== null)
    }
    const [inner] = this.arguments('exists', [1, 1])
    return row => Number(inner!(row) !== null)
  }

  private arguments(name: string, [least, most]: readonly [number, number]): Expression[] {
    const args: Expression[] = []
    while (!this.skips(')')) {
      if (args.length > 0) this.expect(',')
      args.push(this.binary(0))
    }
    if (args.length >= least && args.length <= most) return args
    const wanted =
      least === most ? least : most === Infinity ? `at least ${least}` : `between ${least} and ${most}`
    throw new SearchError(`Function '${name}' expects ${wanted} arguments, but got ${args.length}`)
  }
}
