/** The iterators of `pairs` and `ipairs`. Compiled loops recognize them, and walk the table themselves. */
import { checkInt, checkTable } from './arguments.ts'
import { raised } from './errors.ts'
import { many, none } from './machine.ts'
import { type Argument, LuaFunction, type Result } from './values.ts'

export function next(subject?: Argument, key?: Argument): Result {
  const table = checkTable(subject, 1)
  const cursor = table.cursorOf(key ?? null)
  if (cursor < 0) throw raised("invalid key to 'next'")
  const found = table.advance(cursor)
  return found === 0 ? null : many([table.keyAt(found), table.valueAt(found)])
}

export const NEXT_PAIR = new LuaFunction(next)

export const NEXT_LISTED = new LuaFunction((subject?: Argument, last?: Argument) => {
  const index = checkInt(last, 2) + 1
  const value = checkTable(subject, 1).at(index)
  return value === null ? none() : many([index, value])
})
