/* The string to which each write of an asynchronous run appends its ID. */
import type { Machine } from '../world/machine.ts'
import { stringAt } from './data.ts'

/** The IDs of the writes that the server has, in order. */
export function journalOf({ node }: Machine): string {
  return stringAt(node, 'journal')
}

/** The last entries, for a message. */
export function tail(journal: string): string {
  return journal.length > 60 ? `...${journal.slice(-60)}` : journal || 'nothing'
}
