/** The variables of a function while it is parsed, and Lua's limits for them. */
import type { Lexer } from './lexer.ts'
import type { FunctionBody, Reading, Variable } from './tree.ts'

const LOCALS_MAX = 200
const UPVALUES_MAX = 60
const REGISTERS_MAX = 249

export class Scope {
  readonly body: FunctionBody
  readonly outer: Scope | null
  /** The variables that are visible, the latest last. */
  readonly active: Variable[] = []
  /** Number of loops around the position. */
  loops = 0
  /** Number of values that wait for the end of a list of expressions. */
  waiting = 0
  private readonly lexer: Lexer

  constructor(lexer: Lexer, outer: Scope | null, line: number) {
    this.lexer = lexer
    this.outer = outer
    this.body = {
      line,
      endLine: line,
      parameters: [],
      isVararg: false,
      usesVararg: false,
      arg: null,
      upvalues: [],
      block: [],
    }
  }

  /** A new variable, which is not visible yet, after `pending` others of that kind. */
  declare(name: string, pending: number): Variable {
    if (this.active.length + pending >= LOCALS_MAX) throw this.tooMany(LOCALS_MAX, 'local variables')
    return { name, captured: false, assigned: false }
  }

  /** One more value waits. */
  hold(): void {
    if (this.active.length + ++this.waiting > REGISTERS_MAX) {
      throw this.lexer.unexpected('function or expression too complex')
    }
  }

  /** The variable with this name; null for a global one. */
  resolve(name: string): Reading | null {
    this.lexer.took(this.active.length >> 4)
    const own = this.active.findLast(each => each.name === name)
    if (own !== undefined) return { kind: 'local', variable: own }
    const variable = this.outer?.resolve(name)?.variable
    if (variable === undefined) return null
    const { upvalues } = this.body
    variable.captured = true
    if (!upvalues.includes(variable) && upvalues.push(variable) > UPVALUES_MAX) {
      throw this.tooMany(UPVALUES_MAX, 'upvalues')
    }
    return { kind: 'upvalue', variable }
  }

  tooMany(limit: number, what: string): unknown {
    const { line } = this.body
    const who = line === 0 ? 'main function' : `function at line ${line}`
    return this.lexer.error(`${who} has more than ${limit} ${what}`)
  }
}
