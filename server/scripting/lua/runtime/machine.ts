/**
 * The state that running Lua code shares, and how that code is suspended.
 *
 * Lua functions are JavaScript functions that call each other on JavaScript's stack. To stop, the innermost
 * one saves a `Frame` and returns `undefined` with `vm.results` null; each caller then does the same.
 * When the stack has been unwound in this way, threads.ts resumes the frames one by one. This one mechanism
 * serves slow scripts, coroutines, deep recursion, tail calls, the collector and the debugger.
 *
 * Nothing here outlives an unwound stack, so all interpreters of a process share `vm`.
 */
import type { Result, Value } from './values.ts'

/** The origin of some code. */
export interface Source {
  /** Like `@user_script`. */
  readonly name: string
  /** As error messages show it, like `user_script`. */
  readonly shown: string
}

/** How the source refers to a value, for error messages. */
export interface Naming {
  readonly kind: 'local' | 'global' | 'upvalue' | 'field' | 'method'
  readonly name: string
}

/** A local variable and the register that holds it. */
export interface Visible {
  readonly name: string
  readonly register: number
}

/** An operation in the source that can fail or be suspended. */
export interface Site {
  readonly source: Source
  readonly line: number
  /** `iteration`: the call that a `for` loop makes. */
  readonly kind: 'operation' | 'call' | 'iteration'
  /** The first two operands; of a call, the function. */
  readonly left: Naming | null
  readonly right: Naming | null
  /** Number of registers in use. */
  readonly live: number
  /** Only in code for the debugger. */
  readonly variables: readonly Visible[] | null
}

/** The site of the calls that library functions make. */
export const IN_LIBRARY: Site = {
  source: { name: '=[C]', shown: '[C]' },
  line: -1,
  kind: 'operation',
  left: null,
  right: null,
  live: 0,
  variables: null,
}

/** What a script throws. It is no `Error`, which would record JavaScript's stack. */
export class LuaError {
  readonly value: Value
  /** Null for a lack of memory, and outside the script's code. */
  readonly site: Site | null

  constructor(value: Value, site: Site | null) {
    this.value = value
    this.site = site
  }
}

/** A suspended call. */
export interface Frame {
  /** `metamethod` stands between an operation and its metamethod; `tail` for callers that have ended. */
  readonly kind: 'lua' | 'library' | 'metamethod' | 'tail'
  /** Where a Lua function stands; where a library function was called. */
  readonly site: Site
  /** Continues with the result of the call that it waited for. */
  resume(result: Result): Result
  /** Continues after an error in that call; without this method the error passes. */
  recover?(error: LuaError): Result
  /** The values that it keeps alive. */
  held?(): readonly unknown[]
}

/** Steps between two calls of `look`. A step is a call, a round of a loop, or a byte of a library's work. */
export const FUEL = 3000

export const NO_VALUES: readonly Value[] = []

/** Tells whether running code must stop: when its fuel is used up, and in the debugger before a statement. */
export interface Watcher {
  look(): boolean
  reach(site: Site): boolean
}

class Machine {
  /** Steps until the next `look`. */
  fuel = FUEL
  /** How many more calls may be nested on JavaScript's stack. */
  room = 0
  /** The latest call or slow operation. */
  site = IN_LIBRARY
  /** See `Result`. The array is never changed. */
  results: readonly Value[] | null = NO_VALUES
  /** The frames saved so far while the stack is unwound, the innermost first. */
  readonly unwound: Frame[] = []
  /** Whether the stack is unwound because `watcher` wants it. */
  interrupted = false
  /** Belongs to the running interpreter. */
  watcher: Watcher = { look: () => false, reach: () => false }
}

export const vm = new Machine()

/** Returns any number of results. */
export function many(values: readonly Value[]): undefined {
  vm.results = values
  return undefined
}

export function none(): undefined {
  vm.results = NO_VALUES
  return undefined
}

export function isSuspended(result: Result): boolean {
  return result === undefined && vm.results === null
}

/** The first result of a call, or nil; `undefined` if it was suspended. */
export function first(result: Result): Value | undefined {
  if (result !== undefined) return result
  const { results } = vm
  if (results === null) return undefined
  return results.length === 0 ? null : results[0]
}

/** The results of a call; `undefined` if it was suspended. */
export function all(result: Result): readonly Value[] | undefined {
  return result === undefined ? (vm.results ?? undefined) : [result]
}

/** Saves a frame; the caller returns the result at once. */
export function suspend(frame: Frame): undefined {
  vm.unwound.push(frame)
  vm.results = null
  return undefined
}

/** Unwinds the stack, and then continues a library function with `action`. */
export function unwindThen(action: () => Result): undefined {
  return suspend({ kind: 'library', site: vm.site, resume: action })
}

/** Called when the fuel is used up. If it returns true, the caller must suspend itself. */
export function look(): boolean {
  vm.fuel = FUEL
  vm.interrupted = vm.watcher.look()
  return vm.interrupted
}

/** Counts work at a place that cannot be suspended. */
export function spend(steps: number): void {
  vm.fuel = steps > vm.fuel ? -1 : vm.fuel - steps
}

/** Counts work. If it returns true, the caller must suspend itself. */
export function mustStop(steps: number): boolean {
  if (steps > vm.fuel) return look()
  vm.fuel -= steps
  return false
}
