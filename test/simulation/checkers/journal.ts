/* What the checkers read of a server's data, without a command, so that they change nothing. */
import { latin1, latin1Bytes } from '../../../shared/bytes/text.ts'
import type { Machine } from '../world/machine.ts'

const KEY = latin1Bytes('journal')

/** The IDs of the writes that the server has, in order. */
export function journalOf({ node }: Machine): string {
  const db = node.server.keyspace.databases[0]!
  if (db.peekKey(KEY, 0, KEY.length) === 0) return ''
  const { valueBytes, valueAt, valueLength } = db.records
  return latin1(valueBytes, valueAt, valueLength)
}

/** The last entries, for a message. */
export function tail(journal: string): string {
  return journal.length > 60 ? `...${journal.slice(-60)}` : journal || 'nothing'
}
