/** Checks the arguments of library functions. Each takes an argument and its position, from 1. */
import { failure } from './errors.ts'
import { vm } from './machine.ts'
import { toLong, toNumber } from './number-parse.ts'
import { numberText } from './number-text.ts'
import { Table } from './table.ts'
import { beforeZero } from './text-builder.ts'
import { type Argument, LuaFunction, typeOf, type Value } from './values.ts'

/** The most values that a library function can have at hand: its arguments and its results together. */
export const STACK_MAX = 8000

/** The function has the name by which it was called. */
export function badArgument(position: number, why: string): unknown {
  const { kind, left } = vm.site
  const naming = kind === 'operation' ? null : left
  const shown = naming?.kind === 'method' ? position - 1 : position
  if (shown === 0 && naming?.kind === 'method')
    return failure(`calling '${naming.name}' on bad self (${why})`)
  return failure(`bad argument #${shown} to '${naming?.name ?? '?'}' (${why})`)
}

export function wrongType(argument: Argument, position: number, expected: string): unknown {
  return badArgument(
    position,
    `${expected} expected, got ${argument === undefined ? 'no value' : typeOf(argument)}`,
  )
}

export function checkAny(argument: Argument, position: number): Value {
  if (argument === undefined) throw badArgument(position, 'value expected')
  return argument
}

export function checkTable(argument: Argument, position: number): Table {
  if (argument instanceof Table) return argument
  throw wrongType(argument, position, 'table')
}

export function checkFunction(argument: Argument, position: number): LuaFunction {
  if (argument instanceof LuaFunction) return argument
  throw wrongType(argument, position, 'function')
}

export function checkString(argument: Argument, position: number): string {
  if (typeof argument === 'string') return argument
  if (typeof argument === 'number') return numberText(argument)
  throw wrongType(argument, position, 'string')
}

export function checkNumber(argument: Argument, position: number): number {
  return typeof argument === 'number' ? argument : convertedNumber(argument, position)
}

function convertedNumber(argument: Argument, position: number): number {
  const n = toNumber(argument)
  if (n === null) throw wrongType(argument, position, 'number')
  return n
}

/** An integer of 64 bits. */
export function checkLong(argument: Argument, position: number): number {
  return toLong(checkNumber(argument, position))
}

/** The low 32 bits of an integer. */
export function checkInt(argument: Argument, position: number): number {
  return checkLong(argument, position) | 0
}

export function isAbsent(argument: Argument): argument is null | undefined {
  return argument === undefined || argument === null
}

export function optionalLong(argument: Argument, position: number, otherwise: number): number {
  return isAbsent(argument) ? otherwise : checkLong(argument, position)
}

export function optionalInt(argument: Argument, position: number, otherwise: number): number {
  return isAbsent(argument) ? otherwise : checkInt(argument, position)
}

export function optionalString(argument: Argument, position: number, otherwise: string): string {
  return isAbsent(argument) ? otherwise : checkString(argument, position)
}

export function checkOption<Option extends string>(
  argument: Argument,
  position: number,
  options: readonly Option[],
): Option {
  const name = beforeZero(checkString(argument, position)) as Option
  if (!options.includes(name)) throw badArgument(position, `invalid option '${name}'`)
  return name
}
