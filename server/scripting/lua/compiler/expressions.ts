/**
 * Compiles expressions. Each becomes statements that leave its value in the first register that was free,
 * unless it is a constant or a variable.
 */
import type { Site } from '../runtime/machine.ts'
import { Shape } from '../runtime/shape.ts'
import {
  type Arithmetic,
  type Binary,
  type Call,
  type Comparison,
  type Constructor,
  type Expression,
  type FunctionBody,
  type Index,
  isMultiple,
  type Unary,
  type Variable,
} from '../syntax/tree.ts'
import { type Emitter, isBoxed, type Operand } from './emitter.ts'
import { constantOperand, falsity, NIL, naming, truth } from './operands.ts'
import {
  arithmetic,
  arrayOf,
  call,
  comparison,
  concatenation,
  negation,
  read,
  result,
  type Use,
  type Values,
} from './operations.ts'

/** Makes the constant for an inner function; see prototype.ts. */
export type Nest = (body: FunctionBody, self: Variable | null) => unknown

/** As in Lua, a constructor stores its list in batches, after the keyed entries between them. */
const BATCH = 50
const SHAPED_MAX = 32

/** The room for a list, which Lua rounds up to four significant bits. */
function roomFor(count: number): number {
  const unit = 2 ** Math.max(0, 28 - Math.clz32(count))
  return Math.ceil(count / unit) * unit
}

export class Expressions {
  private readonly out: Emitter
  private readonly nest: Nest

  constructor(out: Emitter, nest: Nest) {
    this.out = out
    this.nest = nest
  }

  /** Chains like `a + b + c` and `a.b().c` can have any length, so they are followed in a loop. */
  value(expression: Expression): Operand {
    const { top } = this.out
    const chain: (Index | Call | Binary)[] = []
    let start = expression
    for (; 'left' in start; start = start.left) chain.push(start)
    let operand = this.start(start, top)
    for (const link of chain.reverse()) {
      if (link.kind === 'binary') operand = this.binary(link, operand, top)
      else if (link.kind === 'call') operand = this.finishCall(link, operand, top, 'first')
      else {
        const key = this.value(link.key)
        operand = read(this.out, top, this.out.site(link.line, naming(link.left)), operand, key)
      }
    }
    return operand
  }

  /** The value as it is now, whatever is called before it is used. */
  held(expression: Expression): Operand {
    return this.hold(this.value(expression))
  }

  private hold(operand: Operand): Operand {
    return operand.shared ? this.out.push(operand) : operand
  }

  private start(expression: Exclude<Expression, Index | Call | Binary>, top: number): Operand {
    const { out } = this
    switch (expression.kind) {
      case 'literal':
        return constantOperand(out, expression.value)
      case 'local':
        return out.variable(expression.variable)
      case 'upvalue':
        return this.hold(out.variable(expression.variable))
      case 'global': {
        const fixed = out.chunk.fixed(expression.name)
        if (fixed !== null) return constantOperand(out, fixed)
        const globals = constantOperand(out, out.chunk.globals)
        return read(out, top, out.site(expression.line), globals, constantOperand(out, expression.name))
      }
      case 'vararg':
        return { code: 'nth(rest,0)', type: null }
      case 'parentheses':
        return this.value(expression.inner)
      case 'function':
        return out.push(this.closure(expression.body, null))
      case 'unary':
        return this.unary(expression, top)
      case 'table':
        return this.record(expression, top) ?? this.table(expression)
    }
  }

  /** Must be put into a register at once. */
  closure(body: FunctionBody, self: Variable | null): Operand {
    const { out } = this
    const upvalues = body.upvalues.map(each => (each === self && !isBoxed(each) ? 'null' : out.holder(each)))
    return { code: `${out.constant(this.nest(body, self))}.close([${upvalues}])`, type: 'function' }
  }

  private unary({ operator, operand, line }: Unary, top: number): Operand {
    const { out } = this
    const a = this.value(operand)
    if (operator === 'not') return result(out, top, falsity(a), 'boolean')
    const site = out.site(line, naming(operand))
    if (operator === '-') return negation(out, top, site, a)
    return result(out, top, `lengthOf(${a.code},${out.constant(site)})`, 'number')
  }

  private binary({ operator, left, right, line }: Binary, first: Operand, top: number): Operand {
    const { out } = this
    if (operator === 'and' || operator === 'or') {
      const a = result(out, top, first.code, first.type)
      let { type } = a
      out.group('if', operator === 'and' ? truth(a) : falsity(a), () => {
        out.top = top
        const b = this.value(right)
        if (result(out, top, b.code, b.type).type !== type) type = null
      })
      return { code: a.code, type }
    }
    const a = operator === '..' ? this.hold(first) : first
    const b = this.value(right)
    const site = out.site(line, naming(left), naming(right))
    if (operator === '..') return concatenation(out, top, site, a, b)
    if ('+-*/%^'.includes(operator)) return arithmetic(out, top, site, operator as Arithmetic, a, b)
    return comparison(out, top, site, operator as Comparison, a, b)
  }

  call(expression: Call, use: Use): Operand {
    const { top } = this.out
    return this.finishCall(expression, this.value(expression.left), top, use)
  }

  private finishCall({ left, method, args, line }: Call, first: Operand, top: number, use: Use): Operand {
    const { out } = this
    const object = this.hold(first)
    let callee = object
    if (method !== null) {
      callee = read(
        out,
        out.top,
        out.site(method.line, naming(left)),
        object,
        constantOperand(out, method.name),
      )
    }
    const values = this.values(args)
    if (method !== null) values.fixed.unshift(object)
    const site = out.site(
      line,
      method === null ? naming(left) : { kind: 'method', name: method.name },
      null,
      'call',
    )
    return call(out, top, site, callee, values, use)
  }

  /** An array with all values of a call or of `...`. */
  private multiple(expression: Expression): string {
    return expression.kind === 'call' ? this.call(expression, 'all').code : 'rest'
  }

  values(list: readonly Expression[]): Values {
    const isOpen = isMultiple(list.at(-1))
    const fixed = (isOpen ? list.slice(0, -1) : list).map(each => this.held(each))
    return { fixed, rest: isOpen ? this.multiple(list.at(-1)!) : null }
  }

  /** Puts exactly `count` values of a list into the first free registers. */
  pushAll(list: readonly Expression[], count: number): Operand[] {
    const { out } = this
    const end = out.top + count
    const pushed: Operand[] = []
    for (const [i, expression] of list.entries()) {
      const { top } = out
      if (i === list.length - 1 && count > list.length && isMultiple(expression)) {
        out.emit(`t=${this.multiple(expression)};`)
        out.top = top
        for (let k = 0; k < count - i; k++) pushed.push(out.push({ code: `nth(t,${k})`, type: null }))
      } else {
        const { code, type } = this.value(expression)
        pushed.push(result(out, top, code, type))
      }
    }
    while (pushed.length < count) pushed.push(out.push(NIL))
    out.top = end
    return pushed.slice(0, count)
  }

  /** A constructor that has only a few named fields. */
  private record({ entries }: Constructor, top: number): Operand | null {
    if (entries.length === 0 || entries.length > SHAPED_MAX) return null
    const names = entries.map(({ key }) => (key?.kind === 'literal' ? key.value : null))
    if (!names.every(name => typeof name === 'string')) return null
    const shape = this.out.constant(new Shape(names, names.length))
    const fixed = entries.map(({ value }) => this.held(value))
    return result(this.out, top, `${shape}.table(${arrayOf({ fixed, rest: null })})`, 'table')
  }

  private table({ entries }: Constructor): Operand {
    const { out } = this
    const last = entries.at(-1)
    const isOpen = last?.key === null && isMultiple(last.value)
    const listed = entries.filter(({ key }) => key === null).length
    const room = `${roomFor(listed - Number(isOpen))},${entries.length - listed}`
    const table = out.push({ code: `new Table(${room})`, type: 'table' })
    const { top } = out
    let stored = 0
    let batch: Operand[] = []
    const store = (rest: string | null): void => {
      this.storeBatch(table, stored, { fixed: batch, rest })
      stored += batch.length
      batch = []
      out.top = top
    }
    for (const entry of entries) {
      if (batch.length === BATCH) store(null)
      if (entry.key !== null) this.storeKeyed(table, entry.key, entry.value, out.site(entry.line))
      else if (isOpen && entry === last) store(this.multiple(entry.value))
      else if (entry.value.kind === 'literal' && listed > BATCH)
        batch.push({ ...NIL, code: '', value: entry.value.value })
      else batch.push(this.held(entry.value))
    }
    if (batch.length > 0) store(null)
    if (listed > 0) out.emit(`${table.code}.recount();`)
    return table
  }

  private storeKeyed(table: Operand, key: Expression, value: Expression, site: Site): void {
    const { out } = this
    const { top } = out
    const pair = `${this.value(key).code},${this.value(value).code}`
    out.emit(`vm.site=${out.constant(site)};${table.code}.set(${pair});`)
    out.top = top
  }

  /** The literals of a long list have no code of their own yet: a whole batch of them is one constant. */
  private storeBatch(table: Operand, offset: number, { fixed, rest }: Values): void {
    const { out } = this
    if (rest === null && fixed.every(({ code }) => code === '')) {
      return out.emit(`${table.code}.setList(${offset},${out.constant(fixed.map(({ value }) => value))});`)
    }
    const codes = fixed.map(({ code, value }) => code || constantOperand(out, value ?? null).code)
    if (codes.length > 0)
      out.emit(`t=${table.code}.array;${codes.map((code, i) => `t[${offset + i}]=${code};`).join('')}`)
    if (rest !== null) out.emit(`${table.code}.setList(${offset + codes.length},${rest});`)
  }
}
