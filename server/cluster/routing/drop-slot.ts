/** Deletes the keys of a slot. */
import { copyOf } from '../../../shared/bytes/text.ts'
import type { Engine } from '../../engine/engine.ts'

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
  { server, propagation }: Engine,
  slot: number,
  { most = Number.POSITIVE_INFINITY, notifies = false }: DropOptions = {},
): number {
  const { databases, records, slots, state } = server.keyspace
  const db = databases[0]!
  const refs = slots.recordsOf(slot, most)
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
    if (logs) propagation.deleted(0, keys, true)
    for (const key of keys) {
      state.events.touched(0, key, 0, key.length, false)
      if (notifies) state.events.noted(0, key, 0, key.length, 'g', 'del')
    }
  }
  server.dirty += refs.length
  return refs.length
}
