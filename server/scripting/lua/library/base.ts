/** The basic functions (section 5.1 of the reference manual) that need nothing of their interpreter. */
import {
  badArgument,
  checkAny,
  checkInt,
  checkString,
  checkTable,
  optionalInt,
  optionalString,
  STACK_MAX,
} from '../runtime/arguments.ts'
import { callBack, metamethod, metatableOf, perform, type Task } from '../runtime/calls.ts'
import { failure, raised, violation } from '../runtime/errors.ts'
import { NEXT_LISTED, NEXT_PAIR, next } from '../runtime/iteration.ts'
import { first, many, spend, unwindThen } from '../runtime/machine.ts'
import { toNumber } from '../runtime/number-parse.ts'
import { numberText, toText } from '../runtime/number-text.ts'
import { READ_ONLY, rawEquals } from '../runtime/operators.ts'
import { Field, type Table } from '../runtime/table.ts'
import { beforeZero } from '../runtime/text-builder.ts'
import { Execution } from '../runtime/threads.ts'
import { type Argument, addressOf, isTrue, type Result, typeOf, type Value } from '../runtime/values.ts'
import type { Members } from './library.ts'
import { pcall, xpcall } from './protected-calls.ts'

const TO_STRING = new Field('__tostring')
export const PROTECTION = new Field('__metatable')
const DIGITS = '0123456789abcdefghijklmnopqrstuvwxyz'
const UNSIGNED_MAX = 2n ** 64n - 1n

/** The table, unless scripts may not change it. */
export function writable(table: Table): Table {
  if (table.readOnly) throw violation(READ_ONLY)
  return table
}

/** `tostring` without metamethods. */
export function plainText(value: Value): string {
  if (typeof value === 'string') return value
  if (typeof value === 'number') return numberText(value)
  if (typeof value === 'boolean') return String(value)
  return value === null ? 'nil' : `${value.type}: ${addressOf(value)}`
}

function tostring(argument?: Argument): Result {
  const value = checkAny(argument, 1)
  const handler = typeof value === 'object' ? metamethod(value, TO_STRING) : null
  return handler === null ? plainText(value) : perform(firstResult(handler, value), value)
}

function* firstResult(handler: Value, value: Value): Task {
  const result = first(callBack(handler, [value]))
  return result === undefined ? yield : result
}

/** As C's strtoul reads it. */
function inBase(text: string, base: number): number | null {
  const prefix = base === 16 ? '(?:0x(?=[\\da-f]))?' : ''
  const digits = `[${DIGITS.slice(0, base)}]+`
  const found = new RegExp(`^[ \\t-\\r]*([-+]?)${prefix}(${digits})[ \\t-\\r]*$`, 'i').exec(beforeZero(text))
  spend(text.length)
  if (found === null) return null
  let n = 0n
  // With 65 digits, the number is too large in any base.
  for (const letter of found[2]!.replace(/^0+/, '').slice(0, 65))
    n = n * BigInt(base) + BigInt(Number.parseInt(letter, 36))
  return Number(n > UNSIGNED_MAX ? UNSIGNED_MAX : BigInt.asUintN(64, found[1] === '-' ? -n : n))
}

function tonumber(value?: Argument, radix?: Argument): Result {
  const base = optionalInt(radix, 2, 10)
  if (base === 10) return toNumber(checkAny(value, 1))
  const text = checkString(value, 1)
  if (base < 2 || base > 36) throw badArgument(2, 'base out of range')
  return inBase(text, base)
}

function error(message?: Argument, depth?: Argument): Result {
  const level = optionalInt(depth, 2, 1)
  const text = toText(message)
  if (text === null || level <= 0) throw raised(message ?? null)
  if (level === 1) throw failure(text)
  return unwindThen(() => {
    throw failure(text, Execution.current.thread.siteAt(level))
  })
}

function assert(...args: Value[]): Result {
  const value = checkAny(args[0], 1)
  if (!isTrue(value)) throw failure(beforeZero(optionalString(args[1], 2, 'assertion failed!')))
  return args.length === 1 ? value : many(args)
}

function select(...args: Value[]): Result {
  const [which] = args
  if (typeof which === 'string' && which[0] === '#') return args.length - 1
  const index = checkInt(which, 1)
  const from = index < 0 ? args.length + index : index
  if (from < 1) throw badArgument(1, 'index out of range')
  return many(args.slice(from))
}

function unpack(...args: Value[]): Result {
  const table = checkTable(args[0], 1)
  const from = optionalInt(args[1], 2, 1)
  const to = optionalInt(args[2], 3, table.length())
  if (to - from + 1 + args.length > STACK_MAX) throw failure('too many results to unpack')
  const values: Value[] = []
  for (let i = from; i <= to; i++) values.push(table.at(i))
  spend(values.length)
  return many(values)
}

function getmetatable(value?: Argument): Result {
  const meta = metatableOf(checkAny(value, 1))
  return meta === null ? null : (PROTECTION.of(meta) ?? meta)
}

function rawset(subject?: Argument, key?: Argument, value?: Argument): Result {
  const table = checkTable(subject, 1)
  const pair = [checkAny(key, 2), checkAny(value, 3)] as const
  writable(table).set(...pair)
  return table
}

export const baseFunctions: Members = {
  assert,
  error,
  getmetatable,
  ipairs: (table?: Argument) => many([NEXT_LISTED, checkTable(table, 1), 0]),
  next,
  pairs: (table?: Argument) => many([NEXT_PAIR, checkTable(table, 1), null]),
  pcall,
  rawequal: (a?: Argument, b?: Argument) => rawEquals(checkAny(a, 1), checkAny(b, 2)),
  rawget: (table?: Argument, key?: Argument) => checkTable(table, 1).get(checkAny(key, 2)),
  rawset,
  select,
  tonumber,
  tostring,
  type: (value?: Argument) => typeOf(checkAny(value, 1)),
  unpack,
  xpcall,
  _VERSION: 'Lua 5.1',
}
