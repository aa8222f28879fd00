/** Parses expressions (section 2.5 of the reference manual); parser.ts adds the statements. */
import { parseNumber } from '../runtime/number-parse.ts'
import type { Lexer } from './lexer.ts'
import { Scope } from './scope.ts'
import type {
  Binary,
  Call,
  Constructor,
  Expression,
  FunctionBody,
  Literal,
  Statement,
  Target,
} from './tree.ts'

/** The deepest nesting of blocks and expressions. */
export const LEVELS_MAX = 199

/** How tightly an operator binds to its left and to its right. */
const BINDING = new Map<string, readonly [number, number]>([
  ['or', [1, 1]],
  ['and', [2, 2]],
  ...['<', '>', '<=', '>=', '~=', '=='].map(operator => [operator, [3, 3]] as const),
  ['..', [5, 4]],
  ...['+', '-'].map(operator => [operator, [6, 6]] as const),
  ...['*', '/', '%'].map(operator => [operator, [7, 7]] as const),
  ['^', [10, 9]],
])
const UNARY_BINDING = 8

export function literal(value: Literal['value']): Literal {
  return { kind: 'literal', value }
}

export abstract class ExpressionParser {
  protected readonly lexer: Lexer
  protected scope: Scope
  protected levels = 0

  constructor(lexer: Lexer) {
    this.lexer = lexer
    this.scope = new Scope(lexer, null, 0)
  }

  /** The statements up to the end of a block; their variables stay visible. */
  protected abstract statements(): Statement[]

  protected sees(type: string): boolean {
    return this.lexer.token.type === type
  }

  protected accept(type: string): boolean {
    if (!this.sees(type)) return false
    this.lexer.next()
    return true
  }

  protected expect(type: string): void {
    if (!this.accept(type)) throw this.lexer.unexpected(`'${type}' expected`)
  }

  /** Expects the token that closes what `opening` began in a line. */
  protected close(type: string, opening: string, line: number): void {
    if (line === this.lexer.line || this.sees(type)) return this.expect(type)
    throw this.lexer.unexpected(`'${type}' expected (to close '${opening}' at line ${line})`)
  }

  protected name(): string {
    const { text } = this.lexer.token
    this.expect('<name>')
    return text
  }

  protected descend(): void {
    if (++this.levels > LEVELS_MAX) throw this.lexer.error('chunk has too many syntax levels')
  }

  /** Lua reads a variable only when it knows what follows, so an error has the line reached by then. */
  private read(expression: Expression | undefined): void {
    if (expression?.kind === 'index' || expression?.kind === 'global') expression.line = this.lexer.lastLine
  }

  protected expressions(): Expression[] {
    const { scope } = this
    const { waiting } = scope
    const list = [this.expression()]
    while (this.accept(',')) {
      this.read(list.at(-1))
      scope.hold()
      list.push(this.expression())
    }
    scope.waiting = waiting
    return list
  }

  /** An expression of the operators that bind more tightly than `limit`. */
  protected expression(limit = 0): Expression {
    const { lexer } = this
    this.descend()
    let left = this.unary()
    for (;;) {
      const operator = lexer.token.type as Binary['operator']
      const binding = BINDING.get(operator)
      if (binding === undefined || binding[0] <= limit) break
      lexer.next()
      this.read(left)
      const right = this.expression(binding[1])
      left = { kind: 'binary', operator, left, right, line: lexer.lastLine }
    }
    this.levels--
    return left
  }

  private unary(): Expression {
    const { lexer } = this
    const operator = lexer.token.type
    if (operator !== '-' && operator !== 'not' && operator !== '#') return this.simple()
    lexer.next()
    const operand = this.expression(UNARY_BINDING)
    if (operator === '-' && operand.kind === 'literal' && typeof operand.value === 'number') {
      return literal(-operand.value)
    }
    return { kind: 'unary', operator, operand, line: lexer.lastLine }
  }

  private simple(): Expression {
    const { lexer, scope } = this
    const { type, text } = lexer.token
    switch (type) {
      case '<number>':
        lexer.next()
        return literal(parseNumber(text))
      case '<string>':
        lexer.next()
        return literal(text)
      case 'nil':
      case 'true':
      case 'false':
        lexer.next()
        return literal(type === 'nil' ? null : type === 'true')
      case '...':
        if (!scope.body.isVararg) throw lexer.unexpected("cannot use '...' outside a vararg function")
        scope.body.usesVararg = true
        lexer.next()
        return { kind: 'vararg' }
      case '{':
        return this.table()
      case 'function':
        lexer.next()
        return { kind: 'function', body: this.functionBody(false, lexer.line) }
      default:
        return this.suffixed()
    }
  }

  protected variable(): Target {
    const name = this.name()
    return this.scope.resolve(name) ?? { kind: 'global', name, line: this.lexer.lastLine }
  }

  /** `left.name`, after the dot. */
  protected field(left: Expression): Target {
    const key = literal(this.name())
    return { kind: 'index', left, key, line: this.lexer.lastLine }
  }

  private primary(): Expression {
    const { lexer } = this
    const { line } = lexer
    if (this.sees('<name>')) return this.variable()
    if (!this.accept('(')) throw lexer.unexpected('unexpected symbol')
    const inner = this.expression()
    this.close(')', '(', line)
    this.read(inner)
    return { kind: 'parentheses', inner }
  }

  /** A name or an expression in parentheses, with any fields, indexes and calls after it. */
  protected suffixed(): Expression {
    const { lexer } = this
    let left = this.primary()
    for (;;) {
      if (this.accept('.')) left = this.field(left)
      else if (this.accept('[')) {
        const key = this.expression()
        this.expect(']')
        left = { kind: 'index', left, key, line: lexer.lastLine }
      } else if (this.accept(':')) {
        const name = this.name()
        this.read(left)
        left = this.call(left, { name, line: lexer.lastLine })
      } else if (this.sees('(') || this.sees('<string>') || this.sees('{')) left = this.call(left, null)
      else return left
    }
  }

  private call(left: Expression, method: Call['method']): Call {
    const { lexer, scope } = this
    const { line } = lexer
    let args: Expression[]
    scope.hold()
    if (this.sees('<string>') || this.sees('{')) args = [this.simple()]
    else if (this.sees('(')) {
      if (line !== lexer.lastLine) throw lexer.unexpected('ambiguous syntax (function call x new statement)')
      lexer.next()
      args = this.sees(')') ? [] : this.expressions()
      this.close(')', '(', line)
      this.read(args.at(-1))
    } else throw lexer.unexpected('function arguments expected')
    scope.waiting--
    return { kind: 'call', left, method, args, line }
  }

  private table(): Constructor {
    const { lexer } = this
    const { line } = lexer
    const entries: Constructor['entries'] = []
    const readListed = (): void => this.read(entries.at(-1)?.key === null ? entries.at(-1)!.value : undefined)
    lexer.next()
    while (!this.sees('}')) {
      readListed()
      const key = this.key()
      const value = this.expression()
      entries.push({ key, value, line: lexer.lastLine })
      if (!this.accept(',') && !this.accept(';')) break
    }
    this.close('}', '{', line)
    readListed()
    return { kind: 'table', entries }
  }

  /** The key of an entry and its `=`, if it has one. */
  private key(): Expression | null {
    let key: Expression
    if (this.accept('[')) {
      key = this.expression()
      this.expect(']')
    } else if (this.sees('<name>') && this.lexer.peek().type === '=') key = literal(this.name())
    else return null
    this.expect('=')
    return key
  }

  /** The parameters and statements of a function that begins in a line. */
  protected functionBody(isMethod: boolean, line: number): FunctionBody {
    const { lexer } = this
    const scope = new Scope(lexer, this.scope, line)
    const { body, active } = scope
    this.scope = scope
    this.expect('(')
    if (isMethod) active.push(scope.declare('self', 0))
    if (!this.sees(')')) {
      do {
        if (this.accept('...')) body.isVararg = true
        else if (this.sees('<name>')) active.push(scope.declare(this.name(), 0))
        else throw lexer.unexpected("<name> or '...' expected")
      } while (!body.isVararg && this.accept(','))
    }
    body.parameters.push(...active)
    if (body.isVararg) {
      body.arg = scope.declare('arg', 0)
      active.push(body.arg)
    }
    this.expect(')')
    body.block = this.statements()
    body.endLine = lexer.line
    this.close('end', 'function', line)
    this.scope = scope.outer!
    return body
  }
}
