/**
 * Active expiry of fields: deletes expired fields of the hashes that are first in each database's index, a
 * bounded number per step. Unlike keys, fields need no sampling: the index is ordered by expiry.
 */

import { hasPassed } from '../../values/has-passed.ts'
import type { Hashes } from '../../values/hash/hash.ts'
import type { Database } from '../database.ts'
import type { Keyspace } from '../keyspace.ts'
import { reclaimFields } from './field-expiry.ts'

/** The most fields that a step deletes: far less than a millisecond's work. */
const FIELDS_PER_STEP = 128
const HASHES_PER_STEP = 64
const HIDDEN_MS = 1000
/** The most fields of one hash that are deleted in a row; then other hashes take their turn. */
const FIELDS_AT_ONCE = 64

export class FieldExpireCycle {
  private readonly keyspace: Keyspace
  private readonly hashes: Hashes
  /** Index of the current database, and how many databases this cycle still has to visit. */
  private at = 0
  private left = 0

  constructor(keyspace: Keyspace) {
    this.keyspace = keyspace
    this.hashes = keyspace.values.hashes
  }

  /**
   * Works on one database; false when the cycle is complete. Does nothing where this server may not delete
   * fields.
   */
  step(): boolean {
    const { databases, state } = this.keyspace
    if (!state.deletesExpired) return false
    if (this.left === 0) this.left = databases.length
    while (databases[this.at]!.timedHashes.count === 0) if (!this.next()) return false
    return this.reclaim(databases[this.at]!) || this.next()
  }

  /**
   * Ends a cycle, complete or out of time; the next begins with the database where this one was interrupted.
   */
  finish(): void {
    this.left = 0
  }

  /** Moves on to the next database; false after the last of this cycle. */
  private next(): boolean {
    this.at = (this.at + 1) % this.keyspace.databases.length
    return --this.left > 0
  }

  /** Deletes some expired fields; false when there are none. */
  private reclaim(db: Database): boolean {
    const { timedHashes } = db
    const { now } = this.keyspace.state
    let fields = 0
    for (let n = 0; n < HASHES_PER_STEP && fields < FIELDS_PER_STEP; n++) {
      if (timedHashes.count === 0 || !hasPassed(timedHashes.time(0), now)) return false
      // A hash that is moving to or from another server is looked at again later.
      if (!db.mayExpire(timedHashes.ref(0))) timedHashes.update(timedHashes.ref(0), now + HIDDEN_MS)
      else fields += this.visit(db, timedHashes.ref(0))
    }
    return true
  }

  /** Deletes expired fields of one hash; returns how many. */
  visit(db: Database, ref: number): number {
    const { hashes } = this
    const { state } = this.keyspace
    db.records.load(ref)
    hashes.open(db)
    const due = hashes.nextExpiry()
    if (due === 0 || !hasPassed(due, state.now)) {
      db.timedHashes.update(ref, due)
      return 0
    }
    db.writeRecord(ref)
    const fields = reclaimFields(state, db, hashes, FIELDS_AT_ONCE)
    state.expiredFieldsActively += fields
    if (hashes.isNone) return fields
    const next = hashes.nextExpiry()
    // A hash with more expired fields goes after all others that have some.
    db.retime(next === 0 ? 0 : Math.max(next, state.now - 1))
    return fields
  }
}
