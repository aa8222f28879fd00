/** Describes this server's data, so that its lineage guard can compare it with a primary's. */
import { type Lineage, unknownLineage } from '../../shared/replication/lineage.ts'
import { shownExpiring } from '../keyspace/table/slot-table.ts'
import { onlyKeepalives } from './keepalives.ts'
import type { Guarded } from './lineage-guard.ts'
import type { Wiring } from './wiring.ts'

export function guarded(wiring: Wiring): Guarded {
  const { replicationLog, settings } = wiring.server
  return {
    seconds: () => settings.replicaLineageGuardSeconds,
    now: () => wiring.now(),
    lineage: () => ourLineage(wiring),
    idleSince: offset => onlyKeepalives(replicationLog, offset),
  }
}

function ourLineage({ history, server }: Wiring): Lineage {
  const lineage = unknownLineage()
  lineage.id = history.id
  lineage.secondId = history.secondId
  lineage.secondOffset = history.secondOffset
  lineage.offset = server.replicationLog.end
  // As INFO counts them, which is what we know of the primary.
  for (const db of server.keyspace.databases) {
    lineage.keys += db.table.shown
    lineage.volatileKeys += shownExpiring(db)
  }
  return lineage
}
