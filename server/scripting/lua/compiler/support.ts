/** Everything that compiled code can name, besides its own registers and constants. */
import { callable, spread } from '../runtime/calls.ts'
import { failure, violation } from '../runtime/errors.ts'
import { NEXT_LISTED, NEXT_PAIR } from '../runtime/iteration.ts'
import { all, first, look, many, none, type Site, spend, suspend, vm } from '../runtime/machine.ts'
import { allocate } from '../runtime/memory.ts'
import { toNumber } from '../runtime/number-parse.ts'
import {
  add,
  concat,
  divide,
  equals,
  getField,
  getIndex,
  lengthOf,
  less,
  lessOrEqual,
  modulo,
  multiply,
  negate,
  power,
  raise,
  remainder,
  setField,
  setIndex,
  subtract,
} from '../runtime/operators.ts'
import { Table } from '../runtime/table.ts'
import { TAIL } from '../runtime/threads.ts'
import { Box, LuaFunction, type Value } from '../runtime/values.ts'

const BOUNDS = ['initial value', 'limit', 'step']
const RESULTS_MAX = 1_000_000

function nth(values: readonly Value[], index: number): Value {
  return index < values.length ? (values[index] as Value) : null
}

/** Returns several values. */
function results(values: readonly Value[]): undefined {
  if (values.length > 16) {
    if (values.length > RESULTS_MAX) throw violation('stack overflow')
    allocate(values.length * 8)
    spend(values.length)
  }
  return many(values)
}

/** One of the three values of a numeric `for`. */
function bound(value: Value, which: number, site: Site): number {
  const n = toNumber(value)
  if (n !== null) return n
  vm.site = site
  throw failure(`'for' ${BOUNDS[which]} must be a number`)
}

/** How a generic `for` gets its values: 1 as `pairs`, 2 as `ipairs`, 0 by calling the iterator. */
function wayOf(iterator: Value, state: Value, control: Value): number {
  if (!(state instanceof Table)) return 0
  if (iterator === NEXT_PAIR && control === null) return 1
  return iterator === NEXT_LISTED && control === 0 ? 2 : 0
}

/** The variable `arg` of Lua 5.0. */
function argTable(values: readonly Value[]): Table {
  const table = new Table(values.length, 1)
  table.setList(0, values)
  table.recount()
  table.set('n', values.length)
  return table
}

/** Code for the debugger is about to run a statement; returns whether it must stop. */
function reach(site: Site): boolean {
  vm.interrupted = vm.watcher.reach(site)
  return vm.interrupted
}

export const support = {
  ...{ vm, look, reach, suspend, TAIL, Box, LuaFunction, Table },
  ...{ callable, spread, first, all, nth, none, results, argTable, bound, wayOf },
  ...{ getField, getIndex, setField, setIndex, lengthOf, concat, equals, less, lessOrEqual },
  ...{ add, subtract, multiply, divide, remainder, raise, negate, modulo, power },
}
