/** Calls that do not come straight from a call in the source: of metamethods, and by library functions. */
import { failure, violation, wrongOperand } from './errors.ts'
import { type Frame, first, IN_LIBRARY, type Site, spend, suspend, unwindThen, vm } from './machine.ts'
import { allocate } from './memory.ts'
import { Field, Table } from './table.ts'
import { LuaFunction, type Result, type Value } from './values.ts'

/** The most arguments of one call: they are on JavaScript's stack, twice. */
const ARGUMENTS_MAX = 20_000
/** So many values take as much of the stack as a call may. */
export const VALUES_PER_CALL = 64

const CALL = new Field('__call')

/** The metatable of all strings, which the string library fills. */
export const stringMeta = new Table()

export function metatableOf(value: Value): Table | null {
  if (value instanceof Table) return value.meta
  return typeof value === 'string' ? stringMeta : null
}

export function metamethod(value: Value, event: Field): Value {
  const meta = metatableOf(value)
  return meta === null ? null : event.of(meta)
}

/** What to call for a value that is no function. */
export function callable(value: Value): LuaFunction {
  const handler = metamethod(value, CALL)
  if (handler instanceof LuaFunction) {
    return new LuaFunction((...args) => spread(handler, [value, ...args]), handler.upvalues)
  }
  const { kind, left } = vm.site
  throw failure(wrongOperand('call', value, kind === 'call' ? left : null))
}

/** Calls a value with a list of arguments. */
export function spread(callee: Value, args: readonly Value[]): Result {
  const target = callee instanceof LuaFunction ? callee : callable(callee)
  if (args.length >= VALUES_PER_CALL) {
    if (args.length > ARGUMENTS_MAX) throw violation('stack overflow')
    allocate(args.length * 16)
    spend(args.length)
    vm.room -= Math.floor(args.length / VALUES_PER_CALL)
  }
  return target.code(...args)
}

/** Calls a value without a Lua function in between, which would check the room on the stack. */
function nested(site: Site, callee: Value, args: Value[]): Result {
  const { room, site: outer } = vm
  vm.site = site
  vm.room = room - 1
  const result = room > 0 ? spread(callee, args) : unwindThen(() => spread(callee, args))
  vm.room = room
  vm.site = outer
  return result
}

/** A library function calls a value. If that is suspended, it must save a frame of its own. */
export function callBack(callee: Value, args: Value[]): Result {
  return nested(IN_LIBRARY, callee, args)
}

/** Calls a metamethod and converts its first result; `undefined` if it was suspended. */
export function callMetamethod(handler: Value, args: Value[], convert: (value: Value) => Value): Result {
  const { site } = vm
  const value = first(nested(site.kind === 'operation' ? site : IN_LIBRARY, handler, args))
  if (value !== undefined) return convert(value)
  return suspend({ kind: 'metamethod', site, resume: result => convert(first(result) as Value) })
}

/**
 * A library function that calls back or works long, written as a generator. It yields when a call was
 * suspended, and then receives that call's first result; or when `mustStop` says so.
 */
export type Task<Returned = Result> = Generator<undefined, Returned, Value>

class TaskFrame implements Frame {
  readonly kind = 'library'
  readonly site = vm.site
  private readonly task: Task
  private readonly values: readonly unknown[]

  constructor(task: Task, values: readonly unknown[]) {
    this.task = task
    this.values = values
  }

  resume(result: Result): Result {
    const step = this.task.next(first(result) ?? null)
    return step.done ? step.value : suspend(this)
  }

  held(): readonly unknown[] {
    return this.values
  }
}

/** Runs a task, which uses `values`. */
export function perform(task: Task, ...values: unknown[]): Result {
  const step = task.next(null)
  return step.done ? step.value : suspend(new TaskFrame(task, values))
}

/** Long work of a library function that keeps its state in fields, where a generator would be too slow. */
export abstract class Work implements Frame {
  declare readonly site: Site

  constructor() {
    this.site = vm.site
  }

  get kind(): 'library' {
    return 'library'
  }

  /** Begins or continues; returns `suspend(this)` when `mustStop` says so. */
  abstract resume(): Result
}
