/** Keeps what a database knows about its keys, beside their table, in step with the records in that table. */
import type { ExpiryIndex } from './expiry/expiry-index.ts'
import type { FieldExpiryIndex } from './expiry/field-expiry-index.ts'
import { EXPIRES, isTimedHash } from './records.ts'
import type { Table } from './table/table.ts'
import { enterTypeIndexes, type HasTypeIndexes } from './type-indexes.ts'

interface Indexed extends HasTypeIndexes {
  readonly table: Table
  readonly expires: ExpiryIndex
  readonly timedHashes: FieldExpiryIndex
}

/** The loaded record, whose word 0 is `meta`, has just been inserted with its value. */
export function enterIndexes(db: Indexed, ref: number, meta: number): void {
  if ((meta & EXPIRES) !== 0) {
    db.expires.add(ref)
    db.table.countExpiring(1)
  }
  if (isTimedHash(meta)) db.timedHashes.add(ref)
  if (db.records.hasBlessing(ref)) db.table.blessed++
  enterTypeIndexes(db, meta)
}

/** The found record is about to be removed. */
export function leaveIndexes(db: Indexed, ref: number, meta: number): void {
  if ((meta & EXPIRES) !== 0) {
    db.expires.remove(ref)
    db.table.countExpiring(-1)
  }
  if (isTimedHash(meta)) db.timedHashes.remove(ref)
  if (db.table.blessed !== 0 && db.records.hasBlessing(ref)) db.table.blessed--
}

/** The loaded record has taken the place of `old` in the table. It inherits the blessing. */
export function replaceInIndexes(db: Indexed, old: number, expires: boolean): void {
  const { ref, meta } = db.records
  const was = db.records.word0(old)
  if (isTimedHash(was)) {
    if (isTimedHash(meta)) db.timedHashes.replace(old, ref)
    else db.timedHashes.remove(old)
  }
  if (db.table.blessed !== 0 && db.records.hasBlessing(old)) db.records.toggleBlessing(ref)
  const had = (was & EXPIRES) !== 0
  if (had && expires) db.expires.replace(old, ref)
  else if (had) db.expires.remove(old)
  else if (expires) db.expires.add(ref)
  if (had !== expires) db.table.countExpiring(expires ? 1 : -1)
}
