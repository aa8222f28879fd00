/**
 * The clock of the policies that evict the least recently modified keys. Lookups leave it alone, even those
 * for a change, since many of them change nothing (SET NX); it is set when a command reports a change.
 */
import type { Keyspace } from '../keyspace.ts'

/** Sets the clock of a key, if it exists. The command goes on with the key that it has looked up last. */
export function stampModified(
  keyspace: Keyspace,
  db: number,
  buf: Uint8Array,
  off: number,
  len: number,
): void {
  const { table, records } = keyspace.databases[db]!
  const ref = table.peek(buf, off, len)
  if (ref === 0) return
  records.setClock(ref, keyspace.state.clock)
  if (records.ref === ref) records.meta = records.word0(ref)
}
