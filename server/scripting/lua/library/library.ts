/** Makes the table of a library. */
import { Table } from '../runtime/table.ts'
import { type Code, LuaFunction, type Value } from '../runtime/values.ts'

export type Members = Readonly<Record<string, Code | Value>>

export function addMembers(table: Table, members: Members): Table {
  for (const [name, member] of Object.entries(members)) {
    table.set(name, typeof member === 'function' ? new LuaFunction(member) : member)
  }
  return table
}

/** A table that scripts cannot change, so that interpreters can share it. */
export function library(members: Members): Table {
  const table = addMembers(new Table(0, Object.keys(members).length), members)
  table.readOnly = true
  return table
}
