/** The library `table` (section 5.5 of the reference manual, and what Lua 5.1 keeps of 5.0). */
import {
  checkFunction,
  checkInt,
  checkTable,
  isAbsent,
  optionalInt,
  optionalString,
} from '../runtime/arguments.ts'
import { callBack, perform, type Task } from '../runtime/calls.ts'
import { failure } from '../runtime/errors.ts'
import { first, mustStop, none, spend } from '../runtime/machine.ts'
import { toText } from '../runtime/number-text.ts'
import type { Table } from '../runtime/table.ts'
import { TextBuilder } from '../runtime/text-builder.ts'
import { type Argument, type LuaFunction, type Result, typeOf, type Value } from '../runtime/values.ts'
import { writable } from './base.ts'
import { library } from './library.ts'
import { sort } from './sort.ts'

/** Elements that are handled between two chances to stop. */
const STRETCH = 1024

function joinStretch(into: TextBuilder, table: Table, separator: string, from: number, last: number): void {
  const end = Math.min(last, from + STRETCH - 1)
  for (let i = from; i <= end; i++) {
    const value = table.at(i)
    const text = toText(value)
    if (text === null) throw failure(`invalid value (${typeOf(value)}) at index ${i} in table for 'concat'`)
    into.text(text)
    if (i < last) into.text(separator)
  }
}

function* joinLong(into: TextBuilder, table: Table, separator: string, from: number, last: number): Task {
  for (let at = from; at <= last; at += STRETCH) {
    joinStretch(into, table, separator, at, last)
    if (mustStop(STRETCH)) yield
  }
  return into.finish()
}

function concat(subject?: Argument, between?: Argument, start?: Argument, end?: Argument): Result {
  const separator = optionalString(between, 2, '')
  const table = checkTable(subject, 1)
  const from = optionalInt(start, 3, 1)
  const last = optionalInt(end, 4, table.length())
  const into = new TextBuilder()
  if (last - from >= STRETCH) return perform(joinLong(into, table, separator, from, last), table)
  joinStretch(into, table, separator, from, last)
  return into.finish()
}

/** Each element from `from` on gets the value of its neighbour towards `to`, which gets `value`. */
function shift(table: Table, from: number, to: number, value: Value): void {
  const { array, filled } = table
  const step = to > from ? 1 : -1
  let i = from
  if (i !== to) {
    table.setAt(i, table.at(i + step))
    i += step
  }
  if (array === table.array && Math.min(i, to) > 0 && Math.max(i, to) <= filled) {
    for (; i !== to; i += step) array[i - 1] = array[i + step - 1] as Value
  }
  for (; i !== to; i += step) table.setAt(i, table.at(i + step))
  table.setAt(to, value)
  spend(Math.abs(to - from))
}

/** A position far outside the list makes billions of steps. */
function* shiftFar(table: Table, from: number, to: number, value: Value): Task {
  let at = from
  for (; at - to > STRETCH; at -= STRETCH) {
    shift(table, at, at - STRETCH, table.at(at - STRETCH))
    if (mustStop(1)) yield
  }
  shift(table, at, to, value)
  return none()
}

function insert(subject?: Argument, second?: Argument, third?: Argument, extra?: Argument): Result {
  const table = checkTable(subject, 1)
  const end = table.length() + 1
  if (second === undefined || extra !== undefined) throw failure("wrong number of arguments to 'insert'")
  if (third === undefined) writable(table).setAt(end, second)
  else {
    const at = checkInt(second, 2)
    if (at < -STRETCH) return perform(shiftFar(writable(table), end, at, third), table, third)
    shift(writable(table), Math.max(at, end), at, third)
  }
  return none()
}

function remove(subject?: Argument, position?: Argument): Result {
  const table = checkTable(subject, 1)
  const last = table.length()
  const at = optionalInt(position, 2, last)
  if (at < 1 || at > last) return none()
  const value = table.at(at)
  shift(writable(table), at, last, null)
  return value
}

function maxn(subject?: Argument): Result {
  const table = checkTable(subject, 1)
  let most = 0
  for (let at = table.advance(0); at !== 0; at = table.advance(at)) {
    const key = table.keyAt(at)
    if (typeof key === 'number' && key > most) most = key
  }
  spend(table.bytes >> 4)
  return most
}

/** Calls a function with entries until it returns something; `listed`: with those from 1 to the length. */
function* visit(table: Table, visitor: LuaFunction, listed: boolean): Task {
  const length = table.length()
  const after = (at: number): number => (listed ? (at + 1) % (length + 1) : table.advance(at))
  for (let at = after(0); at !== 0; at = after(at)) {
    let result = first(callBack(visitor, listed ? [at, table.at(at)] : [table.keyAt(at), table.valueAt(at)]))
    if (result === undefined) result = yield
    if (result !== null) return result
    if (mustStop(1)) yield
  }
  return none()
}

function visiting(listed: boolean) {
  return (table?: Argument, visitor?: Argument): Result =>
    perform(visit(checkTable(table, 1), checkFunction(visitor, 2), listed), table, visitor)
}

export const tableLibrary = library({
  concat,
  foreach: visiting(false),
  foreachi: visiting(true),
  getn: (table?: Argument) => checkTable(table, 1).length(),
  maxn,
  insert,
  remove,
  setn(table?: Argument) {
    checkTable(table, 1)
    throw failure("'setn' is obsolete")
  },
  sort(subject?: Argument, order?: Argument) {
    const table = checkTable(subject, 1)
    return perform(sort(table, isAbsent(order) ? null : checkFunction(order, 2)), table, order)
  },
})
