/** The servers that this one currently replicates with: the JSON reply of the control plane. */
import type { Subject } from './subject.ts'

export function serverTopology({ server, replication, primary, replicas }: Subject) {
  const offset = server.replicationLog.end
  return {
    role: replication.isReplica() ? 'slave' : 'master',
    run_id: server.runId,
    replid: replication.history.id,
    offset,
    master: primary && {
      host: primary.host,
      port: primary.port,
      link_up: primary.linkUp,
      sync_in_progress: primary.syncInProgress,
      last_io_seconds_ago: primary.lastIoSecondsAgo,
      offset: primary.offset,
    },
    replicas: replicas.map(replica => ({
      ip: replica.ip,
      port: replica.port,
      state: replica.state,
      offset: replica.offset,
      lag_seconds: replica.lagSeconds,
      lag_bytes: Math.max(0, offset - replica.offset),
    })),
  }
}
