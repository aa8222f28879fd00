/**
 * Collects the steps of one function: its registers, constants and points.
 *
 * No text of a script ever becomes JavaScript. The code consists of the compiler's own words and of numbers
 * that it counts: `r3` is a register, `u[0]` an upvalue, `k7` a constant. Names, strings and numerals of the
 * script are all constants.
 */
import { failure } from '../runtime/errors.ts'
import type { Naming, Site, Source, Visible } from '../runtime/machine.ts'
import { allocate } from '../runtime/memory.ts'
import type { Table } from '../runtime/table.ts'
import type { Value } from '../runtime/values.ts'
import type { FunctionBody, Variable } from '../syntax/tree.ts'
import type { Step } from './steps.ts'

/** What all functions of a chunk share. */
export interface Chunk {
  readonly source: Source
  readonly globals: Table
  /** The value of a global variable that never changes, or nil. */
  fixed(name: string): Value
  /** Whether the code stops for the debugger at each statement. */
  readonly debugged: boolean
}

/** JavaScript for a value. It has no effect, and can be repeated. */
export interface Operand {
  readonly code: string
  /** As far as it is known. */
  readonly type: string | null
  /** Only of a constant. */
  readonly value?: Value
  /** Whether a call may change it. */
  readonly shared?: boolean
}

/** So many constants are variables of their own, which V8 can fold; the rest are elements of `k`. */
export const NAMED_CONSTANTS = 2000
/** Code without a loop still looks at the time after so many points. */
const POINTS_PER_CHECK = 24
const STEP_BYTES = 400
/** The most JavaScript for one function. V8 compiles it at once, in many times as much memory. */
export const CODE_MAX = 48 * 1024 * 1024

/** A captured variable that never changes is copied into closures; the others are shared in a `Box`. */
export function isBoxed({ captured, assigned }: Variable): boolean {
  return captured && assigned
}

export class Emitter {
  readonly chunk: Chunk
  readonly body: FunctionBody
  /** The variable of a `local function` whose body this is. */
  readonly self: Variable | null
  readonly constants: unknown[] = []
  /** The site of each point, by its number less one. */
  readonly sites: Site[] = []
  steps: Step[] = []
  /** The first free register, and how many were ever used. */
  top = 0
  registers = 0
  private readonly known = new Map<unknown, string>()
  private readonly locals = new Map<Variable, { register: number; type: string | null }>()
  private labels = 0
  private unchecked = 0
  private length = 0

  constructor(chunk: Chunk, body: FunctionBody, self: Variable | null) {
    this.chunk = chunk
    this.body = body
    this.self = self
  }

  emit(step: Step): void {
    allocate(STEP_BYTES)
    this.length += (typeof step === 'string' ? step : step.kind === 'point' ? step.code : step.head).length
    if (this.length > CODE_MAX)
      throw failure('function is too long to compile', this.site(Math.max(1, this.body.line)))
    this.steps.push(step)
  }

  constant(value: unknown): string {
    const key = Object.is(value, -0) ? Object : value
    let code = this.known.get(key)
    if (code === undefined) {
      const index = this.constants.push(value) - 1
      code = index < NAMED_CONSTANTS ? `k${index}` : `k[${index}]`
      if (index < NAMED_CONSTANTS) this.known.set(key, code)
    }
    return code
  }

  register(): string {
    this.registers = Math.max(this.registers, this.top + 1)
    return `r${this.top++}`
  }

  /** Puts a value into the first free register. */
  push({ code, type }: Operand): Operand {
    const register = this.register()
    if (register !== code) this.emit(`${register}=${code};`)
    return { code: register, type }
  }

  /** A variable begins its life with the value that is in a register. */
  bind(variable: Variable, register: number, type: string | null): void {
    this.locals.set(variable, { register, type: variable.assigned ? null : type })
    if (isBoxed(variable)) this.emit(`r${register}=new Box(r${register});`)
  }

  /** Frees the registers from this one on, and ends the variables in them. */
  release(top: number): void {
    this.top = top
    for (const [variable, { register }] of this.locals) if (register >= top) this.locals.delete(variable)
  }

  /** What holds a variable: its value, or its box. */
  holder(variable: Variable): string {
    const local = this.locals.get(variable)
    if (local !== undefined) return `r${local.register}`
    return variable === this.self && !isBoxed(variable)
      ? 'this'
      : `u[${this.body.upvalues.indexOf(variable)}]`
  }

  variable(variable: Variable): Operand {
    const code = this.holder(variable)
    if (isBoxed(variable)) return { code: `${code}.value`, type: null, shared: true }
    return { code, type: code === 'this' ? 'function' : (this.locals.get(variable)?.type ?? null) }
  }

  site(
    line: number,
    left: Naming | null = null,
    right: Naming | null = null,
    kind: Site['kind'] = 'operation',
  ): Site {
    const { source, debugged } = this.chunk
    return { source, line, kind, left, right, live: this.top, variables: debugged ? this.visible() : null }
  }

  private visible(): Visible[] {
    return [...this.locals].map(([{ name }, { register }]) => ({ name, register }))
  }

  /** A statement that runs `stop` to be suspended; `resumed` then completes it. */
  point(site: Site, code: (stop: string) => string, resumed: string): void {
    const pc = this.sites.push(site)
    this.unchecked++
    this.emit({ kind: 'point', pc, code: code(`{pc=${pc};break out}`), resumed })
  }

  /** A point where the function stops if a condition holds. */
  stopIf(condition: string, site: Site): void {
    this.point(site, stop => `if(${condition})${stop}`, '')
  }

  /** Uses a step of fuel. */
  check(line: number): void {
    this.stopIf('--vm.fuel<0&&look()', this.site(line))
    this.unchecked = 0
  }

  checkIfDue(line: number): void {
    if (this.unchecked >= POINTS_PER_CHECK) this.check(line)
  }

  label(): string {
    return `l${this.labels++}`
  }

  /** Emits what `fill` emits as a group; see steps.ts. */
  group(kind: 'if' | 'block', head: string, fill: () => void): void {
    const { steps: outer, unchecked } = this
    const after = this.sites.length
    this.steps = []
    fill()
    const { steps } = this
    this.steps = outer
    this.unchecked = Math.max(unchecked, this.unchecked)
    this.emit({ kind, head, steps, after, last: this.sites.length })
  }
}
