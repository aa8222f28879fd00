/** Makes a change of the metadata a write like any other: logged, counted, and confirmed before its reply. */
import type { Propagation } from '../propagation.ts'
import type { Server } from '../server.ts'
import { watchMarkerNames } from './marker-names.ts'

export function connectMetadata(server: Server, propagation: Propagation): void {
  const { clients, confirmation, keyspace, metadata, replicationLog } = server
  metadata.host = {
    isReplica: () => keyspace.state.isReplica,
    log(request) {
      propagation.write(Math.max(0, replicationLog.selected), request)
      if (clients.current !== null && replicationLog.active) clients.current.logged = replicationLog.end
    },
    changed() {
      server.dirty++
      confirmation.commit.changedAll(clients.current)
    },
  }
  watchMarkerNames(server)
}
