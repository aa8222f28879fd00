/**
 * Release 0.1.0 kept the marker of a migration in a key named `holdfast:slot-migration:` and 14 digits,
 * and a primary converts those that it finds (`cluster/migration/marker-keys.ts`). A user's key of such a
 * name must never pass for one. So the first of them is preceded, in the log, by an entry which says that
 * these names are ordinary in this data set. Data without such a key needs no entry.
 */
import type { Server } from '../server.ts'
import type { Metadata } from './metadata.ts'

export const MARKER_PREFIX = 'holdfast:slot-migration:'
export const MARKER_DIGITS = 14

export function hasOrdinaryNames(metadata: Metadata): boolean {
  return metadata.get('marker-names', 'ordinary') !== undefined
}

export function declareOrdinaryNames(metadata: Metadata): void {
  if (!hasOrdinaryNames(metadata)) metadata.set('marker-names', 'ordinary', '')
}

/** Also without cluster mode: the files of such a server may be given to a node of a cluster. */
export function watchMarkerNames(server: Server): void {
  const { state } = server.keyspace
  const { length } = MARKER_PREFIX
  state.events.watchNames(length + MARKER_DIGITS, (buf, off) => {
    for (let i = 0; i < length; i++) if (buf[off + i] !== MARKER_PREFIX.charCodeAt(i)) return
    if (!state.isReplica && !server.loading) declareOrdinaryNames(server.metadata)
  })
}
