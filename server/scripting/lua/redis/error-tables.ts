/** The errors of commands and of `redis` as scripts see them: tables with a field `err`. */
import { ERR } from '../library/protected-calls.ts'
import { raised } from '../runtime/errors.ts'
import { spend } from '../runtime/machine.ts'
import { Field, type Table } from '../runtime/table.ts'

/** Marks an error that the statistics have counted already. */
export const COUNTED = new Field('ignore_error_stats_update')

/** A text that begins with `-` and has two words has an error code; any other gets ERR. */
export function errorTable(message: string): Table {
  let end = message.length
  spend(end >> 4)
  while (message[end - 1] === '\r' || message[end - 1] === '\n') end--
  const isMarked = message[0] === '-'
  const text = message.slice(Number(isMarked), end)
  return ERR.holding(isMarked && text.includes(' ') ? text : `ERR ${text}`)
}

export function refusal(message: string): unknown {
  return raised(errorTable(message))
}
