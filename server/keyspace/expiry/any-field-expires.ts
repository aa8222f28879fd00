/** Tells which hashes and sets have an element that expires, for the format of a snapshot and for INFO. */

import { isTimedSet } from '../../values/type-numbers.ts'
import type { Database } from '../database.ts'
import type { Keyspace } from '../keyspace.ts'

/** How many hashes are looked at; about a millisecond's work. */
const LOOKS_MAX = 10_000
const COUNTED_MAX = 1000

/**
 * The index keeps a hash whose fields were made persistent until its old time comes, so the hashes themselves
 * are asked. Usually the first one answers; after `LOOKS_MAX` without an expiry, the answer is yes. Loads
 * records. With `ofSets` it is about the members of sets instead.
 */
export function anyFieldExpires({ databases, values: { hashes } }: Keyspace, ofSets = false): boolean {
  let looks = 0
  for (const db of databases) {
    const { count, sets } = db.timedHashes
    for (let entry = 0, left = ofSets ? sets : count - sets; left > 0; entry++) {
      if (++looks > LOOKS_MAX) return true
      db.records.load(db.timedHashes.ref(entry))
      if (isTimedSet(db.records.meta) !== ofSets) continue
      left--
      hashes.open(db)
      if (hashes.nextExpiry() !== 0) return true
    }
  }
  return false
}

/** The number of both in a database. Every sentinel polls INFO, so a large index is taken at its word. */
export function hashesWithExpiry({ values: { hashes } }: Keyspace, db: Database): number {
  const { count } = db.timedHashes
  if (count > COUNTED_MAX) return count
  let found = 0
  for (let entry = 0; entry < count; entry++) {
    db.records.load(db.timedHashes.ref(entry))
    hashes.open(db)
    if (hashes.nextExpiry() !== 0) found++
  }
  return found
}
