/** A Lua function before it is bound to upvalues. It becomes JavaScript when it is first called. */
import { FUNCTION_BYTES } from '../runtime/collector.ts'
import { outOfMemory } from '../runtime/errors.ts'
import { type Frame, NO_VALUES, type Site, spend, suspend } from '../runtime/machine.ts'
import { allocate } from '../runtime/memory.ts'
import { type Code, LuaFunction, type Result, type Value } from '../runtime/values.ts'
import type { FunctionBody, Variable } from '../syntax/tree.ts'
import { type Chunk, CODE_MAX, Emitter, NAMED_CONSTANTS } from './emitter.ts'
import { Statements, weightOf } from './statements.ts'
import { direct, resumable } from './steps.ts'
import { support } from './support.ts'

type Resume = (this: LuaFunction, pc: number, saved: unknown[], rest: readonly Value[], v: Result) => Result
type Factory = (...values: unknown[]) => unknown

const SUPPORT_NAMES = Object.keys(support).join()
const SUPPORT = Object.values(support)

/** Evaluates the text of a function, which sees `support`, `save` and its constants. */
function link(code: string, constants: readonly unknown[], save: unknown): unknown {
  if (code.length > CODE_MAX) throw outOfMemory()
  allocate(code.length * 4)
  spend(code.length)
  const named = constants.slice(0, NAMED_CONSTANTS)
  const parameters = [SUPPORT_NAMES, 'save', 'k', ...named.map((_, i) => `k${i}`)].join()
  const factory = new Function(parameters, `'use strict';return(${code})`) as Factory
  return factory(...SUPPORT, save, constants, ...named)
}

/** A suspended call of a Lua function. */
export class LuaFrame implements Frame {
  readonly kind = 'lua'
  readonly site: Site
  readonly registers: unknown[]
  private readonly prototype: Prototype
  private readonly closure: LuaFunction
  private readonly pc: number
  private readonly rest: readonly Value[]

  constructor(
    prototype: Prototype,
    closure: LuaFunction,
    pc: number,
    registers: unknown[],
    rest: readonly Value[],
  ) {
    this.site = prototype.sites[pc - 1]!
    this.prototype = prototype
    this.closure = closure
    this.pc = pc
    this.registers = registers
    this.rest = rest
  }

  resume(result: Result): Result {
    return this.prototype.resumable().call(this.closure, this.pc, this.registers, this.rest, result)
  }

  held(): readonly unknown[] {
    return [this.closure, this.rest, this.registers.slice(0, this.site.live)]
  }
}

/** The code of closures that were made before their function was compiled. */
function firstCall(prototype: Prototype): Code {
  return function (...args) {
    this.code = prototype.direct()
    return this.code(...args)
  }
}

export class Prototype {
  sites: readonly Site[] = []
  private readonly chunk: Chunk
  private readonly body: FunctionBody
  private readonly self: Variable | null
  /** Both forms of the code must make closures of the same prototypes. */
  private readonly inner = new Map<FunctionBody, Prototype>()
  private code: Code
  private isCompiled = false
  private resume: Resume | null = null

  constructor(chunk: Chunk, body: FunctionBody, self: Variable | null) {
    this.chunk = chunk
    this.body = body
    this.self = self
    this.code = firstCall(this)
  }

  close(upvalues: unknown[]): LuaFunction {
    allocate(FUNCTION_BYTES)
    return new LuaFunction(this.code, upvalues)
  }

  direct(): Code {
    if (!this.isCompiled) this.code = this.compile(false) as Code
    this.isCompiled = true
    return this.code
  }

  resumable(): Resume {
    this.resume ??= this.compile(true) as Resume
    return this.resume
  }

  private nest(body: FunctionBody, self: Variable | null): Prototype {
    if (!this.inner.has(body)) this.inner.set(body, new Prototype(this.chunk, body, self))
    return this.inner.get(body)!
  }

  private compile(resumes: boolean): unknown {
    const { parameters, isVararg } = this.body
    const out = new Emitter(this.chunk, this.body, this.self)
    new Statements(out, (body, self) => this.nest(body, self)).body()
    this.sites = out.sites
    const registers = Array.from({ length: out.registers }, (_, i) => `r${i}`)
    const given = [...registers.slice(0, parameters.length), ...(isVararg ? ['...rest'] : [])]
    const own = resumes
      ? registers.map((name, i) => `${name}=saved[${i}]`)
      : ['pc=0', ...registers.slice(parameters.length)]
    const code = `function(${resumes ? 'pc,saved,rest,v' : given}){
const u=this.upvalues,d=vm.room-=${weightOf(out)};let ${['f', 't', ...own]};
out:{${resumes ? resumable(out.steps) : direct(out.steps)}}
return save(this,pc,[${registers}]${isVararg ? ',rest' : ''})}`
    const save = (closure: LuaFunction, pc: number, saved: unknown[], rest = NO_VALUES): undefined =>
      suspend(new LuaFrame(this, closure, pc, saved, rest))
    return link(code, out.constants, save)
  }
}
