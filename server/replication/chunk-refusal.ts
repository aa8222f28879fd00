/**
 * Whether RESTORE-CHUNK and RESTORE-FINISH may go into the log, which is the same for all its readers. Redis
 * and Valkey do not know them.
 */
import type { Server } from '../engine/server.ts'
import type { ReplicaPeer } from './replica-peer.ts'

/** The error for these commands, or null. */
export function chunkRefusal({ store }: Server, peers: Iterable<ReplicaPeer>): string | null {
  for (const { isHoldfast, name, rdbOnly } of peers)
    if (!isHoldfast && !rdbOnly) return `ERR The replica ${name} does not know values in chunks`
  const dialect = store.text('rdb-dialect')
  if (dialect === 'auto' || !store.bool('appendonly')) return null
  return `ERR The append only file is for ${dialect} (rdb-dialect), which does not know values in chunks`
}
