/** Parses statements and whole chunks (section 2.4 of the reference manual). */
import { ExpressionParser, LEVELS_MAX } from './expression-parser.ts'
import type { Lexer } from './lexer.ts'
import type { Action, Branch, Expression, FunctionBody, Statement, Target, Variable } from './tree.ts'

const BLOCK_ENDS = new Set(['else', 'elseif', 'end', 'until', '<eof>'])
/** A `for` loop has so many variables without a name, which count towards the limit. */
const HIDDEN = 3

/** @throws LuaError with the text of a syntax error */
export function parse(lexer: Lexer): FunctionBody {
  return new Parser(lexer).chunk()
}

class Parser extends ExpressionParser {
  chunk(): FunctionBody {
    const { lexer } = this
    const { body } = this.scope
    body.isVararg = true
    lexer.next()
    body.block = this.statements()
    body.endLine = lexer.lastLine
    if (!this.sees('<eof>')) throw lexer.unexpected("'<eof>' expected")
    return body
  }

  protected statements(): Statement[] {
    const { lexer } = this
    const list: Statement[] = []
    this.descend()
    while (!BLOCK_ENDS.has(lexer.token.type)) {
      const { line } = lexer
      const action = this.action(line)
      list.push({ action, line })
      this.accept(';')
      if (action.kind === 'return' || action.kind === 'break') break
    }
    this.levels--
    return list
  }

  /** Parses something with variables of its own, beginning with these. */
  private scoped<Parsed>(variables: Variable[], parse: () => Parsed): Parsed {
    const { active } = this.scope
    const { length } = active
    active.push(...variables)
    const parsed = parse()
    active.length = length
    return parsed
  }

  private block(): Statement[] {
    return this.scoped([], () => this.statements())
  }

  private loopBody(): Statement[] {
    this.scope.loops++
    const block = this.statements()
    this.scope.loops--
    return block
  }

  private action(line: number): Action {
    const { lexer } = this
    if (this.accept('if')) return this.conditional(line)
    if (this.accept('while')) {
      const condition = this.expression()
      this.expect('do')
      const block = this.scoped([], () => this.loopBody())
      this.close('end', 'while', line)
      return { kind: 'while', condition, block, line }
    }
    if (this.accept('do')) {
      const block = this.block()
      this.close('end', 'do', line)
      return { kind: 'do', block }
    }
    if (this.accept('for')) return this.loop(line)
    if (this.accept('repeat')) return this.scoped([], () => this.repeat(line))
    if (this.accept('function')) return this.definition(line)
    if (this.accept('local')) return this.accept('function') ? this.localFunction() : this.locals()
    if (this.accept('return')) {
      const isEmpty = BLOCK_ENDS.has(lexer.token.type) || this.sees(';')
      return { kind: 'return', values: isEmpty ? [] : this.expressions() }
    }
    if (this.accept('break')) {
      if (this.scope.loops === 0) throw lexer.unexpected('no loop to break')
      return { kind: 'break' }
    }
    const start = this.suffixed()
    return start.kind === 'call' ? { kind: 'call', call: start } : this.assignment(start)
  }

  private conditional(line: number): Action {
    const branches: Branch[] = []
    do {
      const { line } = this.lexer
      const condition = this.expression()
      this.expect('then')
      branches.push({ condition, block: this.block(), line })
    } while (this.accept('elseif'))
    const otherwise = this.accept('else') ? this.block() : []
    this.close('end', 'if', line)
    return { kind: 'if', branches, otherwise }
  }

  private repeat(start: number): Action {
    const block = this.loopBody()
    this.close('until', 'repeat', start)
    const { line } = this.lexer
    return { kind: 'repeat', block, condition: this.expression(), line }
  }

  private loop(line: number): Action {
    const { lexer, scope } = this
    const variable = scope.declare(this.name(), HIDDEN)
    const variables = [variable]
    let action: Action
    if (this.accept('=')) {
      const range = [this.expression()]
      this.expect(',')
      range.push(this.expression())
      if (this.accept(',')) range.push(this.expression())
      const rangeLine = lexer.line
      action = { kind: 'count', variable, range, rangeLine, block: this.forBody(variables) }
    } else if (this.sees(',') || this.sees('in')) {
      while (this.accept(',')) variables.push(scope.declare(this.name(), HIDDEN + variables.length))
      this.expect('in')
      const callLine = lexer.line
      const values = this.expressions()
      action = { kind: 'iterate', variables, values, callLine, block: this.forBody(variables) }
    } else throw lexer.unexpected("'=' or 'in' expected")
    this.close('end', 'for', line)
    return action
  }

  private forBody(variables: Variable[]): Statement[] {
    this.expect('do')
    const hidden = Array.from({ length: HIDDEN }, () => this.scope.declare('', 0))
    return this.scoped([...hidden, ...variables], () => this.loopBody())
  }

  private definition(line: number): Action {
    let target = this.variable()
    while (this.accept('.')) target = this.field(target)
    const isMethod = this.accept(':')
    if (isMethod) target = this.field(target)
    const value: Expression = { kind: 'function', body: this.functionBody(isMethod, line) }
    return { kind: 'assign', targets: [this.target(target)], values: [value], storeLine: line }
  }

  private localFunction(): Action {
    const variable = this.scope.declare(this.name(), 0)
    this.scope.active.push(variable)
    return { kind: 'local function', variable, body: this.functionBody(false, this.lexer.line) }
  }

  private locals(): Action {
    const { scope } = this
    const variables: Variable[] = []
    do variables.push(scope.declare(this.name(), variables.length))
    while (this.accept(','))
    const values = this.accept('=') ? this.expressions() : []
    scope.active.push(...variables)
    return { kind: 'local', variables, values }
  }

  private target(expression: Expression): Target {
    if (expression.kind === 'global' || expression.kind === 'index') return expression
    if (expression.kind !== 'local' && expression.kind !== 'upvalue')
      throw this.lexer.unexpected('syntax error')
    expression.variable.assigned = true
    return expression
  }

  private assignment(start: Expression): Action {
    const targets = [this.target(start)]
    const most = LEVELS_MAX - this.levels
    while (this.accept(',')) {
      const next = this.suffixed()
      if (targets.length > most) throw this.scope.tooMany(most, 'variables in assignment')
      targets.push(this.target(next))
    }
    this.expect('=')
    const values = this.expressions()
    return { kind: 'assign', targets, values, storeLine: this.lexer.lastLine }
  }
}
