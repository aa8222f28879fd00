/** Deletes the keys of a slot, in all databases. */
import { copyOf } from '../../../shared/bytes/text.ts'
import type { Engine } from '../../engine/engine.ts'
import type { Database } from '../../keyspace/database.ts'

/** Keys per UNLINK in the log. */
const BATCH = 128

interface DropOptions {
  /** The most keys to delete. */
  readonly most?: number
  /** Publish `del` for each key. Keys that live on at another node have no notification. */
  readonly notifies?: boolean
}

/**
 * Deletes keys of a slot and returns their number. Replicas and the append only file get UNLINKs, which every
 * version of Redis understands.
 */
export function dropSlot(
  engine: Engine,
  slot: number,
  { most = Number.POSITIVE_INFINITY, notifies = false }: DropOptions = {},
): number {
  const { keyspace } = engine.server
  let dropped = dropRecords(engine, keyspace.databases[0]!, slot, { most, notifies })
  for (let db = keyspace.databaseInSlot(slot); db && dropped < most; db = keyspace.databaseInSlot(slot))
    dropped += dropRecords(engine, db, slot, { most: most - dropped, notifies })
  return dropped
}

function dropRecords(
  { server, propagation }: Engine,
  db: Database,
  slot: number,
  { most, notifies }: Required<DropOptions>,
): number {
  const { records, slots, state } = server.keyspace
  const refs = server.keyspace.recordsInSlot(db, slot, most)
  const logs = server.replicationLog.active && !state.applying && !state.loading
  const needsNames = logs || state.events.changesWanted
  for (let from = 0; from < refs.length; from += BATCH) {
    const keys: Uint8Array[] = []
    slots.expected = slot
    for (const ref of refs.slice(from, from + BATCH)) {
      db.writeRecord(ref)
      if (needsNames) keys.push(copyOf(records.bytes, records.keyAt, records.keyLength))
      db.remove()
    }
    if (logs) propagation.deleted(db.index, keys, true)
    for (const key of keys) {
      state.events.touched(db.index, key, 0, key.length, false)
      if (notifies) state.events.noted(db.index, key, 0, key.length, 'g', 'del')
    }
  }
  server.dirty += refs.length
  return refs.length
}
