/**
 * `table.sort`: quicksort around the median of three. It is not stable, and scripts see where equal elements
 * end up, so it compares and exchanges the same elements in the same order as Lua 5.1.
 */
import { callBack, type Task } from '../runtime/calls.ts'
import { failure } from '../runtime/errors.ts'
import { first, IN_LIBRARY, mustStop, none, vm } from '../runtime/machine.ts'
import { less } from '../runtime/operators.ts'
import type { Table } from '../runtime/table.ts'
import { isTrue, type LuaFunction, type Value } from '../runtime/values.ts'

/** Whether a comes before b; `undefined` if finding that out was suspended. */
function before(order: LuaFunction | null, a: Value, b: Value): Value | undefined {
  const { room, site } = vm
  if (order === null) return typeof a === 'number' && typeof b === 'number' ? a < b : less(a, b, site)
  if (order.upvalues === null) return first(callBack(order, [a, b]))
  // What `callBack` does, without a list of arguments; a Lua function checks the room itself.
  vm.site = IN_LIBRARY
  vm.room = room - 1
  const result = first(order.code(a, b))
  vm.room = room
  vm.site = site
  return result
}

function exchange(table: Table, i: number, j: number): void {
  const value = table.at(i)
  table.setAt(i, table.at(j))
  table.setAt(j, value)
}

export function* sort(table: Table, order: LuaFunction | null): Task {
  /** The bounds of the ranges that are left; the smaller part of a range is sorted first. */
  const ranges = [1, table.length()]
  let answer: Value | undefined
  while (ranges.length > 0) {
    const high = ranges.pop()!
    const low = ranges.pop()!
    if (low >= high) continue
    answer = before(order, table.at(high), table.at(low))
    if (isTrue(answer === undefined ? yield : answer)) exchange(table, low, high)
    if (high - low === 1) continue
    const middle = (low + high) >>> 1
    answer = before(order, table.at(middle), table.at(low))
    if (isTrue(answer === undefined ? yield : answer)) exchange(table, middle, low)
    else {
      answer = before(order, table.at(high), table.at(middle))
      if (isTrue(answer === undefined ? yield : answer)) exchange(table, middle, high)
    }
    if (high - low === 2) continue
    const pivot = table.at(middle)
    exchange(table, middle, high - 1)
    let up = low
    let down = high - 1
    for (let rising = true; ;) {
      if (mustStop(2)) yield
      answer = rising ? before(order, table.at(++up), pivot) : before(order, pivot, table.at(--down))
      if (isTrue(answer === undefined ? yield : answer)) {
        if (rising ? up > high : down < low) throw failure('invalid order function for sorting')
        continue
      }
      if (!rising && down < up) break
      if (!rising) exchange(table, up, down)
      rising = !rising
    }
    exchange(table, high - 1, up)
    if (up - low < high - up) ranges.push(up + 1, high, low, up - 1)
    else ranges.push(low, up - 1, up + 1, high)
  }
  return none()
}
