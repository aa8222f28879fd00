/** The arguments of `redis.register_function`: a name and a function, or a table with names for them. */
import { lowerCase } from '../../../../shared/bytes/ascii.ts'
import { toText } from '../runtime/number-text.ts'
import { Table } from '../runtime/table.ts'
import { beforeZero } from '../runtime/text-builder.ts'
import { type Argument, LuaFunction, type Value } from '../runtime/values.ts'
import { refusal } from './error-tables.ts'
import type { LuaHost, Registration } from './host.ts'

/** `called` is how the script has named the function, for error texts. */
interface Context {
  readonly host: LuaHost
  readonly called: string
}

function text(value: Argument, what: string): string {
  const given = toText(value)
  if (given === null) throw refusal(`${what} must be a string`)
  return given
}

function callback(value: Argument, what: string): LuaFunction {
  if (value instanceof LuaFunction) return value
  throw refusal(`${what} must be a function`)
}

function flags(list: Value, { host, called }: Context): number {
  if (!(list instanceof Table))
    throw refusal(`flags argument to ${called} must be a table representing function flags`)
  let bits = 0
  for (let i = 1; list.at(i) !== null; i++) {
    const name = list.at(i)
    const bit = typeof name === 'string' ? host.flagOf(name) : 0
    if (bit === 0) throw refusal('unknown flag given')
    bits |= bit
  }
  return bits
}

function named(table: Argument, context: Context): Registration {
  const { called } = context
  if (!(table instanceof Table)) {
    const what = 'Lua table (representing named arguments)'
    throw refusal(`calling ${called} with a single argument is only applicable to ${what}.`)
  }
  const given: { -readonly [Key in keyof Registration]?: Registration[Key] } = {}
  for (let at = table.advance(0); at !== 0; at = table.advance(at)) {
    const [key, value] = [toText(table.keyAt(at)), table.valueAt(at)]
    if (key === null) throw refusal(`named argument key given to ${called} is not a string`)
    const option = lowerCase(beforeZero(key))
    if (option === 'function_name') given.name = text(value, `function_name argument given to ${called}`)
    else if (option === 'description')
      given.description = text(value, `description argument given to ${called}`)
    else if (option === 'callback') given.callback = callback(value, `callback argument given to ${called}`)
    else if (option === 'flags') given.flags = flags(value, context)
    else throw refusal(`unknown argument given to ${called}`)
  }
  if (given.name === undefined) throw refusal(`${called} must get a function name argument`)
  if (given.callback === undefined) throw refusal(`${called} must get a callback argument`)
  return { description: null, flags: 0, ...given, name: given.name, callback: given.callback }
}

export function readRegistration(args: Value[], context: Context): Registration {
  const { called } = context
  if (args.length === 1) return named(args[0], context)
  if (args.length !== 2) throw refusal(`wrong number of arguments to ${called}`)
  const name = text(args[0], `first argument to ${called}`)
  return { name, description: null, flags: 0, callback: callback(args[1], `second argument to ${called}`) }
}
