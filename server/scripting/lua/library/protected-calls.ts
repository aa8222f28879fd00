/** `pcall` and `xpcall`. */
import { checkAny } from '../runtime/arguments.ts'
import { callBack } from '../runtime/calls.ts'
import { all, type Frame, first, isSuspended, LuaError, many, suspend, vm } from '../runtime/machine.ts'
import { Field, Table } from '../runtime/table.ts'
import { type Argument, LuaFunction, type Result, type Value } from '../runtime/values.ts'

export const ERR = new Field('err')
/** A handler that fails is called again with its own error, so many times. */
const HANDLERS_MAX = 200

/** Calls a value; `resume` gets its result or `recover` its error, now or after a suspension. */
export function guard(
  callee: Value,
  args: Value[],
  resume: Frame['resume'],
  recover: (error: LuaError) => Result,
  kept: Value = null,
): Result {
  const { room, site } = vm
  let result: Result
  try {
    result = callBack(callee, args)
  } catch (thrown) {
    if (!(thrown instanceof LuaError)) throw thrown
    vm.room = room
    vm.site = site
    return recover(thrown)
  }
  return isSuspended(result)
    ? suspend({ kind: 'library', site, resume, recover, held: () => [kept] })
    : resume(result)
}

export function succeeded(result: Result): Result {
  return many(result === undefined ? [true, ...all(result)!] : [true, result])
}

/** The error of a command is a table, and becomes its text, as scripts older than such tables expect. */
function failed({ value }: LuaError): Result {
  if (!(value instanceof Table)) return many([false, value])
  const text = ERR.of(value)
  // Redis leaves a field that is no text behind, as a third result.
  return many(typeof text === 'string' || typeof text === 'number' ? [false, text] : [false, value, text])
}

export function pcall(callee?: Argument, ...args: Value[]): Result {
  return guard(callee === undefined ? false : callee, args, succeeded, failed)
}

function handle(handler: Value, { value, site }: LuaError, attempt: number): Result {
  if (site === null) return many([false, value])
  if (!(handler instanceof LuaFunction) || attempt > HANDLERS_MAX)
    return many([false, 'error in error handling'])
  const handled = (result: Result): Result => many([false, first(result) as Value])
  return guard(handler, [value], handled, error => handle(handler, error, attempt + 1), handler)
}

export function xpcall(callee?: Argument, given?: Argument): Result {
  const handler = checkAny(given, 2)
  return guard(callee ?? null, [], succeeded, error => handle(handler, error, 1), handler)
}
