/**
 * A key that moves between two servers is at both for a while. Each change of it has to be announced once, so
 * neither server lets it expire or evicts it until it is at only one again.
 */
import type { KeyspaceState } from './keyspace-state.ts'
import type { Records } from './records.ts'
import type { Table } from './table/table.ts'

interface Holder {
  readonly index: number
  readonly records: Records
  readonly table: Table
}

/** It may load the record. */
export function isInTransit(db: Holder, state: KeyspaceState, ref: number): boolean {
  return db.table.isHidden(ref) || isLeaving(db, state, ref)
}

/** The part of `isInTransit` that a client's request can meet. */
export function isLeaving({ index, records }: Holder, { leaving }: KeyspaceState, ref: number): boolean {
  if (leaving.size === 0) return false
  records.load(ref)
  return leaving.holds(index, records.bytes, records.keyAt, records.keyLength)
}
