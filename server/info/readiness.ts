/**
 * Two questions about a server, each answered with a reason: whether it can do all the work of its role
 * (/readyz), and whether it should get clients (/servingz).
 */

import { gauge, type InfoField, metricOnly } from '../../shared/info/field.ts'
import type { Readiness } from '../../shared/info/readiness.ts'
import { errors } from '../../shared/resp/errors.ts'
import { shownExpiring } from '../keyspace/table/slot-table.ts'
import type { Quorum } from '../quorum/quorum.ts'
import type { QuorumState } from '../quorum/status.ts'
import { troubleOf } from '../quorum/trouble.ts'
import type { PrimaryInfo } from './replication-view.ts'
import type { Subject } from './subject.ts'

/** What readiness depends on. */
export interface Condition {
  role: 'master' | 'slave'
  loading: boolean
  shuttingDown: boolean
  /** The error that a client's write would get now; null when it would succeed. */
  writesRefused: string | null
  /** What CLIENT PAUSE or FAILOVER currently delays. */
  paused: 'nothing' | 'writes' | 'all'
  /** replica-serve-stale-data. */
  servesStale: boolean
  /** Null on a primary. */
  primary: PrimaryInfo | null
  /** Why it cannot do its part in quorum writes; null if it can, or has none. */
  outsideQuorum: string | null
  /** Whether it is a node of a cluster, and answers CLUSTERDOWN. */
  clusterDown: boolean
}

export function conditionOf({ context, server, replication, primary }: Subject): Condition {
  const { loading, shuttingDown, pauses, settings } = server
  return {
    role: replication.isReplica() ? 'slave' : 'master',
    loading,
    shuttingDown,
    writesRefused: context.engine.writesRefused(),
    paused: pauses.until === 0 ? 'nothing' : pauses.all ? 'all' : 'writes',
    servesStale: settings.replicaServeStaleData,
    primary,
    outsideQuorum: outsideQuorum(context.node.quorum),
    clusterDown: context.node.cluster?.topology.isUp === false,
  }
}

function outsideQuorum(quorum: Quorum): string | null {
  if (!quorum.enforced || quorum.state === 'leader') return null
  const status = quorum.status()
  const counts = quorum.state === 'follower' && status.intact
  const trouble = troubleOf(status) ?? (counts ? null : 'it has not caught up with the leader')
  return trouble && `quorum state ${quorum.state}: ${trouble}`
}

/**
 * A primary is ready when it accepts writes; a replica when it can serve its primary's data: when its link is
 * up, which requires a complete initial sync.
 */
export function serverReadiness(condition: Condition): Readiness {
  const { role, primary, paused, writesRefused, outsideQuorum } = condition
  const no = (reason: string): Readiness => ({ ready: false, role, reason })
  if (condition.shuttingDown) return no('shutting down')
  if (condition.loading) return no('loading the dataset in memory')
  if (paused === 'all') return no('all commands are paused')
  if (condition.clusterDown) return no('the cluster is down')
  if (primary === null) {
    if (paused === 'writes') return no('writes are paused')
    const refusal = writesRefused ?? outsideQuorum
    return refusal === null ? { ready: true, role, reason: 'loaded' } : no(refusal)
  }
  if (primary.divergedAt !== null) return no(`could not apply the command '${primary.divergedAt}' of MASTER`)
  if (primary.waitsForDisk) return no('not following MASTER while the disk refuses writes')
  if (primary.syncInProgress) return no('MASTER <-> REPLICA sync in progress')
  if (!primary.linkUp) return no(condition.servesStale ? 'link with MASTER is down' : errors.masterDown)
  return outsideQuorum === null ? { ready: true, role, reason: 'link with MASTER is up' } : no(outsideQuorum)
}

/**
 * A primary in these states answers no reads, and another server may lead. One that waits for its first
 * members or for an election is not among them: the others may be started only when it is ready.
 */
const SUPERSEDED: readonly QuorumState[] = ['isolated', 'outsider']

/**
 * Any other primary gets clients whatever it refuses or delays: no other server can take them, and they need
 * it to read, and to delete what fills it. A replica gets them while it answers reads with its primary's
 * data. In a cluster, a primary without slots has nothing to serve; and a node keeps its clients while the
 * cluster is down, because all nodes would lose them at once.
 */
export function serverServing(subject: Subject): Readiness {
  const condition = { ...conditionOf(subject), clusterDown: false }
  const { role, primary, paused } = condition
  const yes = (reason: string): Readiness => ({ ready: true, role, reason })
  const readiness = serverReadiness(condition)
  if (condition.shuttingDown || condition.loading) return readiness
  if (SUPERSEDED.includes(subject.context.node.quorum.state)) return readiness
  if (primary === null && subject.context.node.cluster?.topology.myself.slotCount === 0) {
    return { ready: false, role, reason: 'it has no slots, and follows no primary' }
  }
  if (primary === null) return yes(writeError(subject) ?? readiness.reason)
  if (readiness.ready || paused === 'all' || primary.syncInProgress) return readiness
  // All replicas lose their link when the primary dies; replica-serve-stale-data says whether reads go on.
  return condition.servesStale && wasInSync(subject) ? yes(readiness.reason) : readiness
}

/** Whether a replica without a link had one since it became a replica, and still has that data. */
function wasInSync({ replication }: Subject): boolean {
  return replication.link.downSince !== 0 && replication.history.known
}

/** The error that a client's write would get now, also if the eviction policy finds no key to evict. */
function writeError({ context, server }: Subject): string | null {
  const error = server.memoryError()
  const volatile = server.settings.maxmemoryPolicy.startsWith('volatile-')
  const stuck =
    error !== null &&
    !server.keyspace.state.isReplica &&
    server.keyspace.databases.every(db => (volatile ? shownExpiring(db) : db.table.shown) === 0)
  return stuck ? error : context.engine.writesRefused()
}

export const READINESS: readonly InfoField<Subject>[] = [
  metricOnly(
    s => serverReadiness(conditionOf(s)).ready,
    gauge('holdfast_ready', '1 while the process can do the work of its role, as /readyz says.'),
  ),
  metricOnly(
    s => writeError(s) !== null,
    gauge('holdfast_writes_refused', '1 while a client that writes is answered with an error.'),
  ),
  metricOnly(
    s => s.server.pauses.until > 0,
    gauge('holdfast_writes_paused', '1 while CLIENT PAUSE or a failover makes writes wait.'),
  ),
]
