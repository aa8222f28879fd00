/**
 * What keeps a primary from founding a sync set: servers and sentinels that cannot keep its promise, and
 * servers that may have the data of an earlier one.
 */

import { isSentinel } from '../../shared/client/peers.ts'
import { SENTINEL_LIBRARY } from '../../shared/replication/hello.ts'
import type { QuorumMode } from '../config/settings.ts'
import type { ReplicaPeer } from '../replication/replica-peer.ts'
import { mayChangeRole } from '../replication/rights.ts'
import type { Parts } from './parts.ts'

export const FOREIGN = 'is Redis, Valkey or an earlier Holdfast'
const OTHER_USER = "logs in neither as this server's masteruser nor as a user who may run REPLICAOF"

/** Whether a sentinel could promote it without an election. Tools that read the stream announce no port. */
export function isForeign({ knowsQuorum, port, rdbOnly }: ReplicaPeer): boolean {
  return !knowsQuorum && port !== 0 && !rdbOnly
}

/** What is wrong with one of the sentinels that watch this server, or null. */
export function foreignSentinel({ server }: Parts): string | null {
  for (const client of server.clients.byId.values()) {
    if (isSentinel(client) && client.libName !== SENTINEL_LIBRARY && mayChangeRole(server, client))
      return `the sentinel at ${client.addr} ${FOREIGN}`
  }
  return null
}

/** Null if nothing does. */
export function foundingObstacle(parts: Parts, mode: QuorumMode): string | null {
  const { replication, server } = parts
  const peers = [...replication.primary.peers]
  const foreign = peers.find(isForeign)
  if (foreign?.mayBeMember) return `the replica ${foreign.name} ${OTHER_USER}`
  if (foreign !== undefined) return `the replica ${foreign.name} ${FOREIGN}`
  const inCluster = parts.shard?.obstacle() ?? null
  if (inCluster !== null) return inCluster
  if (mode === 'fsync' && !server.store.bool('appendonly')) return "the mode fsync needs 'appendonly yes'"
  const least = server.store.number('quorum-min-servers')
  const servers = serversInSync(parts)
  if (servers < least) return `${servers} of ${least} servers (quorum-min-servers) are in sync`
  const absent = absentServers(parts)
  if (absent > 0) {
    const missing = `${absent} of the ${servers + absent} known servers are missing`
    return `${missing}, and may have data that this one has lost`
  }
  if (parts.shard === null && parts.serverCount.listens)
    return 'it waits a moment for sentinels and earlier members'
  return foreignSentinel(parts)
}

function serversInSync({ replication }: Parts): number {
  const peers = [...replication.primary.peers]
  return 1 + peers.filter(({ knowsQuorum, state }) => knowsQuorum && state === 'online').length
}

/** On a primary that has started without a sync set: the servers of its deployment that do not follow it. */
export function absentServers(parts: Parts): number {
  const { serverCount, shard } = parts
  return serverCount.isOpen
    ? Math.max(0, (shard?.knownServers() ?? serverCount.known) - serversInSync(parts))
    : 0
}
