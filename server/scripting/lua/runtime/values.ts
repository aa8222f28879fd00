/**
 * Lua's values. nil is `null`; booleans and numbers are JavaScript's, and a string has one character per
 * byte. `undefined` is never a value: as an argument it means that none was given, and for a result see
 * `Result`.
 */

/** A value with an identity: a table, a function, a coroutine or `cjson.null`. */
export interface Reference {
  readonly type: 'table' | 'function' | 'thread' | 'userdata'
  /** Stands for its address; 0 until `idOf` is asked for it. */
  id: number
  /** The last collection that reached it. */
  mark: number
}

export type Value = null | boolean | number | string | Reference

/** An argument of a library function. */
export type Argument = Value | undefined

/**
 * What a function returns: its only result, or `undefined`. Then `vm.results` has all its results, or is null
 * because the function was suspended (see machine.ts).
 */
export type Result = Value | undefined

export type Code = (this: LuaFunction, ...args: Value[]) => Result

/** The fields of hot classes are only declared: V8 would otherwise fill them with `undefined` first. */
export class LuaFunction implements Reference {
  declare code: Code
  /** Values, and a `Box` for each variable that changes; null for a library function. */
  declare readonly upvalues: unknown[] | null
  declare id: number
  declare mark: number

  constructor(code: Code, upvalues: unknown[] | null = null) {
    this.code = code
    this.upvalues = upvalues
    this.id = 0
    this.mark = 0
  }

  get type(): 'function' {
    return 'function'
  }
}

/** A local variable that functions share and that is assigned to. */
export class Box {
  declare value: Value

  constructor(value: Value) {
    this.value = value
  }
}

/** `cjson.null`, the only userdata. */
export const JSON_NULL: Reference = { type: 'userdata', id: 0, mark: 0 }

export function typeOf(value: Value): string {
  if (typeof value === 'string') return 'string'
  if (typeof value === 'number') return 'number'
  if (typeof value === 'boolean') return 'boolean'
  return value === null ? 'nil' : value.type
}

export function isTrue(value: Argument): boolean {
  return value !== null && value !== false && value !== undefined
}

let lastId = 0

export function idOf(reference: Reference): number {
  if (reference.id === 0) {
    lastId = (lastId % 0x7fffffff) + 1
    reference.id = lastId
  }
  return reference.id
}

/** Like C's `%p`; the address is made up. */
export function addressOf(reference: Reference): string {
  return reference === JSON_NULL ? '(nil)' : `0x${(0x7f0000000000 + idOf(reference) * 16).toString(16)}`
}
