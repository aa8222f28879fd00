/**
 * Expired fields of hashes: who still sees them, and how they are deleted. As with keys, a replica and a
 * paused server only hide them; our primary's stream and data that is being loaded see them as they are.
 * The same code serves the members of sets, which `Hashes` opens as fields without values.
 */

import { hasPassed } from '../../values/has-passed.ts'
import type { Hashes } from '../../values/hash/hash.ts'
import { isTimedSet } from '../../values/type-numbers.ts'
import type { Database } from '../database.ts'
import type { KeyspaceState } from '../keyspace-state.ts'

/** Whether a field with this time (0 for none) is invisible to the current client. */
export function isPast(state: KeyspaceState, expiry: number): boolean {
  return expiry !== 0 && hasPassed(expiry, state.now) && !state.seesExpired
}

/**
 * Deletes up to `limit` expired fields of the hash that was looked up last for changes, also the key if no
 * field is left, and reports that. Returns how many; `hashes` is open on what is left.
 */
export function reclaimFields(state: KeyspaceState, db: Database, hashes: Hashes, limit: number): number {
  db.changing()
  hashes.open(db)
  const fields: Uint8Array[] = []
  hashes.takeDue(state.now, limit, fields)
  if (fields.length > 0) tellReclaimed(state, db, hashes, fields)
  return fields.length
}

/** Reports that these fields of the hash looked up last were deleted because they had expired. */
export function tellReclaimed(
  state: KeyspaceState,
  db: Database,
  hashes: Hashes,
  fields: Uint8Array[],
): void {
  const { bytes, keyAt, keyLength, meta } = db.records
  const key = Buffer.from(bytes.subarray(keyAt, keyAt + keyLength))
  const gone = hashes.length() === 0
  if (gone) {
    hashes.openNone()
    db.remove()
  }
  state.expiredFields += fields.length
  state.events.fieldsExpired(db.index, key, fields, gone, isTimedSet(meta))
}
