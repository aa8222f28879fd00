/** Compiles the statements of one function. */
import { VALUES_PER_CALL } from '../runtime/calls.ts'
import type { Naming } from '../runtime/machine.ts'
import {
  type Action,
  type Assignment,
  type Branch,
  type Expression,
  type GenericFor,
  isMultiple,
  type NumericFor,
  type Statement,
  type Target,
  type Variable,
} from '../syntax/tree.ts'
import { type Emitter, isBoxed, type Operand } from './emitter.ts'
import { Expressions, type Nest } from './expressions.ts'
import { constantOperand, falsity, NIL, naming, truth } from './operands.ts'
import { arrayOf, call, write } from './operations.ts'

const GENERATOR: Naming = { kind: 'local', name: '(for generator)' }

/** How much of the room on the stack a call of this function takes. */
export function weightOf({ registers }: Emitter): number {
  return 1 + Math.floor(registers / (4 * VALUES_PER_CALL))
}

export class Statements {
  private readonly out: Emitter
  private readonly expressions: Expressions
  /** The label of the innermost loop. */
  private loop = ''

  constructor(out: Emitter, nest: Nest) {
    this.out = out
    this.expressions = new Expressions(out, nest)
  }

  /** The whole function. Its parameters are the first registers, and `...` is the array `rest`. */
  body(): void {
    const { out } = this
    const { parameters, arg, usesVararg, block, line, endLine } = out.body
    for (const parameter of parameters) {
      const register = out.register()
      out.emit(`if(${register}===undefined)${register}=null;`)
      out.bind(parameter, out.top - 1, null)
    }
    out.stopIf('d<0||--vm.fuel<0&&look()', out.site(Math.max(line, 1)))
    if (arg !== null)
      this.declare([arg], [out.push(usesVararg ? NIL : { code: 'argTable(rest)', type: null })])
    this.statements(block)
    if (block.at(-1)?.action.kind !== 'return') this.reach(endLine)
    out.emit('return none();')
  }

  /** Binds variables to the values that were pushed last. */
  declare(variables: readonly Variable[], values: readonly Operand[]): void {
    const first = this.out.top - variables.length
    for (const [i, variable] of variables.entries())
      this.out.bind(variable, first + i, values[i]?.type ?? null)
  }

  /** Lets the debugger stop before the code of a line. */
  private reach(line: number): void {
    const { out } = this
    if (!out.chunk.debugged) return
    const site = out.site(line)
    out.stopIf(`reach(${out.constant(site)})`, site)
  }

  private statements(list: readonly Statement[]): void {
    const { out } = this
    for (const { action, line } of list) {
      const { top } = out
      const { kind } = action
      out.checkIfDue(line)
      if (kind !== 'do' && kind !== 'repeat' && kind !== 'while' && kind !== 'if')
        this.reach(kind === 'local function' ? action.body.endLine : line)
      this.action(action, line)
      if (kind !== 'local' && kind !== 'local function') out.top = top
    }
  }

  private block(list: readonly Statement[]): void {
    const { top } = this.out
    this.statements(list)
    this.out.release(top)
  }

  private action(action: Action, line: number): void {
    const { out, expressions } = this
    switch (action.kind) {
      case 'local':
        return this.declare(action.variables, expressions.pushAll(action.values, action.variables.length))
      case 'local function': {
        const { variable, body } = action
        if (!isBoxed(variable))
          return this.declare([variable], [out.push(expressions.closure(body, variable))])
        this.declare([variable], [out.push(NIL)])
        return out.emit(`${out.variable(variable).code}=${expressions.closure(body, variable).code};`)
      }
      case 'assign':
        return this.assign(action)
      case 'call':
        return void expressions.call(action.call, 'drop')
      case 'do':
        return this.block(action.block)
      case 'if':
        return this.conditional(action.branches, action.otherwise)
      case 'while':
        return this.repeatedly(line, () => {
          this.leaveIf(falsity(this.condition(action)))
          this.statements(action.block)
        })
      case 'repeat':
        return this.repeatedly(line, () => {
          this.statements(action.block)
          this.leaveIf(truth(this.condition(action)))
        })
      case 'count':
        return this.count(action, line)
      case 'iterate':
        return this.iterate(action, line)
      case 'return':
        return this.leave(action.values)
      case 'break':
        return out.emit(`break ${this.loop};`)
    }
  }

  private leave(values: readonly Expression[]): void {
    const { out, expressions } = this
    const [only] = values
    if (only === undefined) out.emit('return none();')
    else if (values.length === 1 && only.kind === 'call') expressions.call(only, 'return')
    else if (values.length === 1 && !isMultiple(only)) out.emit(`return ${expressions.value(only).code};`)
    else out.emit(`return results(${arrayOf(expressions.values(values))});`)
  }

  private assign({ targets, values, storeLine }: Assignment): void {
    const { out, expressions } = this
    const isSingle = targets.length === 1 && values.length === 1
    const part = (of: Expression): Operand =>
      isSingle || of.kind === 'literal' ? expressions.value(of) : expressions.pushAll([of], 1)[0]!
    const stores = targets.map(target => this.storeTo(target, part, storeLine))
    const operands = isSingle ? [expressions.value(values[0]!)] : expressions.pushAll(values, targets.length)
    for (let i = stores.length - 1; i >= 0; i--) stores[i]!(operands[i]!)
    out.checkIfDue(storeLine)
  }

  /** Evaluates the table and key of a target; returns what emits the assignment. */
  private storeTo(target: Target, part: (of: Expression) => Operand, line: number): (value: Operand) => void {
    const { out } = this
    if (target.kind === 'index') {
      const [object, key] = [part(target.left), part(target.key)]
      return value => write(out, out.site(line, naming(target.left)), object, key, value)
    }
    if (target.kind === 'global') {
      const globals = constantOperand(out, out.chunk.globals)
      return value => write(out, out.site(line), globals, constantOperand(out, target.name), value)
    }
    return value => out.emit(`${out.variable(target.variable).code}=${value.code};`)
  }

  /** Must be used before anything else is emitted. */
  private condition({ condition, line }: Branch): Operand {
    const { top } = this.out
    this.reach(line)
    const operand = this.expressions.value(condition)
    this.out.top = top
    return operand
  }

  /** The branches follow each other in a block, so that a long chain of `elseif` is not nested. */
  private conditional(branches: readonly Branch[], otherwise: readonly Statement[]): void {
    const { out } = this
    const label = out.label()
    out.group('block', `${label}:`, () => {
      for (const branch of branches) {
        out.group('if', truth(this.condition(branch)), () => {
          this.block(branch.block)
          out.emit(`break ${label};`)
        })
      }
      this.block(otherwise)
    })
  }

  private leaveIf(condition: string): void {
    this.out.emit(`if(${condition})break ${this.loop};`)
  }

  /** An endless loop, whose rounds have variables of their own. */
  private repeatedly(line: number, round: () => void, next = ''): void {
    const { out, loop: outer } = this
    const { top } = out
    this.loop = out.label()
    out.group('block', `${this.loop}:for(;;)`, () => {
      round()
      out.release(top)
      out.check(line)
      if (next !== '') out.emit(next)
    })
    this.loop = outer
  }

  private count({ variable, range, rangeLine, block }: NumericFor, line: number): void {
    const { out } = this
    const [index, limit, step] = this.expressions.pushAll(range, range.length) as [Operand, Operand, Operand?]
    for (const [i, bound] of [index, limit, step].entries()) {
      if (bound === undefined || bound.type === 'number') continue
      out.emit(`${bound.code}=bound(${bound.code},${i},${out.constant(out.site(rangeLine))});`)
    }
    const by = step?.code ?? '1'
    const [up, down] = [`${index.code}<=${limit.code}`, `${index.code}>=${limit.code}`]
    // Lua takes a step back first, which can change a fraction.
    out.emit(`${index.code}=${index.code}-${by}+${by};`)
    const round = (): void => {
      this.leaveIf(step === undefined ? `!(${up})` : `!(${by}>0?${up}:${down})`)
      this.declare([variable], [out.push({ code: index.code, type: 'number' })])
      this.statements(block)
      this.reach(line)
    }
    this.repeatedly(line, round, `${index.code}+=${by};`)
  }

  private iterate({ variables, values, callLine, block }: GenericFor, line: number): void {
    const { out } = this
    const [iterator, state, control] = this.expressions.pushAll(values, 3) as [Operand, Operand, Operand]
    // For `pairs` and `ipairs`, the control value becomes a cursor or an index into the table.
    const way = out.push({ code: `wayOf(${iterator.code},${state.code},${control.code})`, type: null }).code
    const [table, at] = [state.code, control.code]
    out.emit(`if(${way}!==0)${at}=0;`)
    this.repeatedly(line, () => {
      const { top } = out
      const registers = variables.map(() => out.register())
      const take = (...codes: string[]): string =>
        registers.map((to, i) => `${to}=${codes[i] ?? 'null'};`).join('')
      const end = `break ${this.loop};`
      const entry = take(`${table}.keyAt(${at})`, `${table}.valueAt(${at})`)
      const pair = `if((${at}=${table}.advance(${at}))===0)${end}${entry}`
      const listed = `if((t=${table}.at(++${at}))===null)${end}${take(at, 't')}`
      out.emit(`if(${way}===1){${pair}}else if(${way}===2){${listed}}`)
      out.group('if', `${way}===0`, () => {
        out.top = top
        const results = take(...registers.map((_, i) => `nth(t,${i})`))
        const site = out.site(callLine, GENERATOR, null, 'iteration')
        const { code } = call(out, top, site, iterator, { fixed: [state, control], rest: null }, 'all')
        out.emit(`t=${code};${results}if((${at}=${registers[0]})===null)${end}`)
      })
      out.top = top + variables.length
      this.declare(variables, [])
      this.statements(block)
      this.reach(line)
    })
  }
}
