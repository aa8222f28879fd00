/**
 * Decides which dialect of RDB a replica reads, from what it said in its handshake, and tells the operator
 * what it cannot hold. Valkey names its version. Redis does not, but from 8.0 on it offers options that 7
 * lacks.
 */

import type { Server } from '../engine/server.ts'
import { ABOUT_EDGES, featuresInUse, fileTarget } from '../persistence/file-dialect.ts'
import { HOLDFAST, isWideRelease, lacking, TARGETS, type Target, type TargetName } from '../rdb/dialect.ts'
import { VERSION_FIELD_EXPIRY, VERSION_MEMBER_EXPIRY, VERSION_WRITTEN } from '../rdb/rdb-format.ts'
import type { ReplicaPeer } from './replica-peer.ts'

/** Redis 7.0, 7.2 and 7.4 have the same handshake, and so has Valkey 7.2. */
const REDIS_7: Target = { name: 'Redis 7', oldest: VERSION_WRITTEN, newest: VERSION_FIELD_EXPIRY }

export function targetOf(server: Server, peer: ReplicaPeer): Target {
  if (peer.rdbOnly) return fileTarget(server)
  if (peer.isHoldfast) return HOLDFAST
  const major = Number.parseInt(peer.version, 10)
  if (major >= 9) return TARGETS[isWideRelease(undefined, peer.version) ? 'valkey-9.0' : 'valkey-9']
  if (major === 8) return TARGETS['valkey-8']
  const assumed = server.store.text('repl-dialect') as TargetName
  if (assumed !== 'auto') return TARGETS[assumed]
  return peer.isRedis8 ? TARGETS['redis-8.8'] : REDIS_7
}

/** Whether the replica has the commands that came with Redis 8.12, and have no older form in the log. */
export function knowsLaterWrites(server: Server, peer: ReplicaPeer): boolean {
  return targetOf(server, peer).newest === VERSION_MEMBER_EXPIRY
}

/** The error for such a command while a replica lacks it, or null. */
export function laterWriteRefusal(server: Server, peers: Iterable<ReplicaPeer>, what: string): string | null {
  for (const peer of peers) {
    if (peer.rdbOnly || knowsLaterWrites(server, peer)) continue
    return `ERR The replica ${peer.name} is taken for ${targetOf(server, peer).name}, which has no ${what}`
  }
  return null
}

/** Why the replica could not load a full sync of the current data, or null. */
export function syncRefusal(server: Server, peer: ReplicaPeer): string | null {
  if (peer.rdbOnly || peer.noData) return null
  const other = server.keyspace.databases.find(({ index, table }) => index > 0 && table.count > 0)
  if (server.inCluster && other !== undefined && !peer.isHoldfast)
    return `only Holdfast can hold database ${other.index} of a cluster`
  const target = targetOf(server, peer)
  const feature = lacking(target, featuresInUse(server.keyspace)).find(({ isEssential }) => isEssential)
  return feature === undefined ? null : `${target.name} cannot load ${feature.words}`
}

/** Logs the features in use that a replica lacks, each once for its connection. */
export function warnOfReplica(server: Server, peer: ReplicaPeer): void {
  const used = featuresInUse(server.keyspace)
  const target = targetOf(server, peer)
  const warn = (feature: string, text: string): void => {
    if (peer.warnedOf.has(feature)) return
    peer.warnedOf.add(feature)
    server.logger.warning(`Replica ${peer.name} ${text}`)
  }
  for (const { name, words } of lacking(target, used)) {
    warn(name, `is taken for ${target.name}, which has no ${words}: its data differs from ours in that`)
  }
  if (used.edges && !peer.isHoldfast && peer.version === '' && !peer.rdbOnly) {
    warn('edges', `is taken for ${target.name}. If that is wrong, set repl-dialect: ${ABOUT_EDGES}`)
  }
  if (target === REDIS_7 && used.fieldExpiry) {
    warn(
      'fieldExpiry',
      'does not tell its version. If it is older than Redis 7.4, it has no hash fields that expire: it ' +
        'cannot load a full sync, and fails to apply the commands that set them',
    )
  }
}
