/**
 * The syntax tree, with names resolved. A `line` is the one that Lua reports for an error of that node, which
 * is mostly where the node ends.
 */

export interface Variable {
  readonly name: string
  /** Whether an inner function uses it. */
  captured: boolean
  /** Whether it gets a value after its declaration. */
  assigned: boolean
}

export interface FunctionBody {
  /** 0 for a whole chunk. */
  readonly line: number
  endLine: number
  readonly parameters: Variable[]
  isVararg: boolean
  usesVararg: boolean
  /** The variable `arg` of a function with `...`, a table of those arguments if it does not use `...`. */
  arg: Variable | null
  /** The variables of outer functions that it uses. */
  readonly upvalues: Variable[]
  block: Statement[]
}

export type Arithmetic = '+' | '-' | '*' | '/' | '%' | '^'
export type Comparison = '==' | '~=' | '<' | '<=' | '>' | '>='

export interface Literal {
  readonly kind: 'literal'
  readonly value: null | boolean | number | string
}

export interface Reading {
  readonly kind: 'local' | 'upvalue'
  readonly variable: Variable
}

interface Global {
  readonly kind: 'global'
  readonly name: string
  line: number
}

export interface Index {
  readonly kind: 'index'
  readonly left: Expression
  readonly key: Expression
  line: number
}

export interface Call {
  readonly kind: 'call'
  /** The function, or the object of a method. */
  readonly left: Expression
  readonly method: { readonly name: string; readonly line: number } | null
  readonly args: Expression[]
  readonly line: number
}

export interface Binary {
  readonly kind: 'binary'
  readonly operator: Arithmetic | Comparison | 'and' | 'or' | '..'
  readonly left: Expression
  readonly right: Expression
  readonly line: number
}

export interface Unary {
  readonly kind: 'unary'
  readonly operator: '-' | 'not' | '#'
  readonly operand: Expression
  readonly line: number
}

export interface Constructor {
  readonly kind: 'table'
  /** An entry without a key is part of the list. */
  readonly entries: { readonly key: Expression | null; readonly value: Expression; readonly line: number }[]
}

export type Target = Reading | Global | Index

export type Expression =
  | Literal
  | Target
  | Call
  | Binary
  | Unary
  | Constructor
  | { readonly kind: 'vararg' }
  | { readonly kind: 'function'; readonly body: FunctionBody }
  | { readonly kind: 'parentheses'; readonly inner: Expression }

export interface NumericFor {
  readonly kind: 'count'
  readonly variable: Variable
  /** The first value, the limit and perhaps the step. */
  readonly range: Expression[]
  readonly block: Statement[]
  readonly rangeLine: number
}

export interface GenericFor {
  readonly kind: 'iterate'
  readonly variables: Variable[]
  readonly values: Expression[]
  readonly block: Statement[]
  readonly callLine: number
}

export interface Assignment {
  readonly kind: 'assign'
  readonly targets: Target[]
  readonly values: Expression[]
  readonly storeLine: number
}

export interface Branch {
  readonly condition: Expression
  readonly block: Statement[]
  readonly line: number
}

export type Action =
  | NumericFor
  | GenericFor
  | Assignment
  | { readonly kind: 'local'; readonly variables: Variable[]; readonly values: Expression[] }
  | { readonly kind: 'local function'; readonly variable: Variable; readonly body: FunctionBody }
  | { readonly kind: 'call'; readonly call: Call }
  | { readonly kind: 'do'; readonly block: Statement[] }
  | { readonly kind: 'if'; readonly branches: Branch[]; readonly otherwise: Statement[] }
  | ({ readonly kind: 'while' | 'repeat' } & Branch)
  | { readonly kind: 'return'; readonly values: Expression[] }
  | { readonly kind: 'break' }

export interface Statement {
  readonly action: Action
  /** Where it begins. */
  readonly line: number
}

/** Whether an expression has any number of values at the end of a list. */
export function isMultiple(expression: Expression | undefined): boolean {
  return expression?.kind === 'call' || expression?.kind === 'vararg'
}
