/** Errors with Lua's texts. They belong to `vm.site`. */
import { LuaError, type Naming, type Site, vm } from './machine.ts'
import { typeOf, type Value } from './values.ts'

/** V8's longest string has 2^29 - 24 characters; this leaves room for the words of a message around it. */
export const STRING_MAX = 2 ** 29 - 1024

/** Like `user_script:1: `; empty inside a library function. */
export function position({ source, line }: Site): string {
  return line > 0 ? `${source.shown}:${line}: ` : ''
}

/** An error whose text begins with a position. */
export function failure(message: string, site = vm.site): LuaError {
  const prefix = position(site)
  return prefix.length + message.length > STRING_MAX ? outOfMemory() : new LuaError(prefix + message, vm.site)
}

/** An error with exactly this value. */
export function raised(value: Value): LuaError {
  return new LuaError(value, vm.site)
}

/** An error of the language itself, which has no position if a library function caused it. */
export function violation(message: string): LuaError {
  return vm.site.kind === 'operation' ? failure(message) : raised(message)
}

export function outOfMemory(): LuaError {
  return new LuaError('not enough memory', null)
}

/** The text for an operand of the wrong type; `action` is like `index`. */
export function wrongOperand(action: string, value: Value, naming: Naming | null): string {
  const what = `a ${typeOf(value)} value`
  return `attempt to ${action} ${naming === null ? what : `${naming.kind} '${naming.name}' (${what})`}`
}
