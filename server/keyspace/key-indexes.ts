/** Keeps what a database knows about its keys, beside their table, in step with the records in that table. */
import { type, typeOf } from '../values/type-numbers.ts'
import type { ExpiryIndex } from './expiry/expiry-index.ts'
import type { FieldExpiryIndex } from './expiry/field-expiry-index.ts'
import { EXPIRES, isTimedHash } from './records.ts'
import type { Table } from './table/table.ts'

interface Indexed {
  readonly table: Table
  readonly expires: ExpiryIndex
  readonly timedHashes: FieldExpiryIndex
  arrays: number
}

/** A record with the word 0 `meta` has just been inserted. */
export function enterIndexes(db: Indexed, ref: number, meta: number): void {
  if ((meta & EXPIRES) !== 0) {
    db.expires.add(ref)
    db.table.countExpiring(1)
  }
  if (isTimedHash(meta)) db.timedHashes.add(ref)
  if (typeOf(meta) === type.array) db.arrays++
}

/** The found record is about to be removed. */
export function leaveIndexes(db: Indexed, ref: number, meta: number): void {
  if ((meta & EXPIRES) !== 0) {
    db.expires.remove(ref)
    db.table.countExpiring(-1)
  }
  if (isTimedHash(meta)) db.timedHashes.remove(ref)
  if (typeOf(meta) === type.array) db.arrays--
}
