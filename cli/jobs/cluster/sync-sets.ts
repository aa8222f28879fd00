/** What a shard with quorum writes needs when nodes come and go. */

import type { QuorumMode } from '../../../server/config/settings.ts'
import type { ClusterNode } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { count } from '../../core/output/output.ts'
import { untilCluster } from './job.ts'
import { infoOf, isHeard, shardOf } from './nodes.ts'

/** With fewer, any failure stops the writes of a shard. */
const MIN_SERVERS = 3

/** Also `no` for Redis and Valkey. */
export function modeOf(node: ClusterNode): QuorumMode {
  return infoOf(node).quorumMode ?? 'no'
}

export function hasQuorumWrites(node: ClusterNode): boolean {
  return modeOf(node) !== 'no'
}

export function isInSyncSet(node: ClusterNode): boolean {
  return Boolean(infoOf(node).quorum?.generation)
}

/** Slots move only between shards that both have the mode or both lack it. */
export function refuseMixedModes(nodes: readonly ClusterNode[]): void {
  const [on, off] = [true, false].map(wanted => nodes.find(node => hasQuorumWrites(node) === wanted))
  if (on === undefined || off === undefined) return
  const remedy = 'start all nodes with the same directive'
  throw new Mistake(`${on.where} has "quorum-writes ${modeOf(on)}" and ${off.where} has not; ${remedy}.`)
}

/** The primary would refuse it for ever. */
export function refuseForeignReplica(node: ClusterNode, primary: ClusterNode): void {
  if (!hasQuorumWrites(primary) || infoOf(node).quorumMode !== null) return
  const what = `${node.where} is Redis or Valkey, and the shard has quorum writes`
  throw new Mistake(`${what}; "holdfast cluster quorum-writes no ${primary.where}" switches them off.`)
}

/** @param size the nodes that the shard of `primary` would have */
export function refuseSmallShard(primary: ClusterNode, size: number, noun = 'node'): void {
  if (!hasQuorumWrites(primary) || size >= MIN_SERVERS) return
  const remedy = 'give it more nodes, or switch quorum writes off'
  const what = `The shard of ${primary.where} would have ${count(size, noun)}`
  throw new Mistake(`${what}, but quorum writes need ${MIN_SERVERS}; ${remedy}.`)
}

/** Null if the primary has no quorum writes, or leads a sync set. */
export function lackOfLeader(primary: ClusterNode): string | null {
  const { quorum } = infoOf(primary)
  if (quorum === null || quorum.isLeader) return null
  return `${primary.where} leads no sync set: ${quorum.trouble || quorum.state}`
}

/**
 * Waits until a shard's primary answers, and its sync set has a majority without some nodes. The leader drops
 * members that have left only after a while.
 * @param gone as they were before they left; the last is about to leave
 */
export async function untilSpared(
  op: Operation,
  primaryId: string,
  gone: readonly ClusterNode[],
): Promise<void> {
  const ids = gone.map(node => infoOf(node).quorum?.memberId)
  await untilCluster(op, cluster => {
    const primary = shardOf(cluster, primaryId)?.primary
    if (primary === undefined) return null
    if (!isHeard(primary))
      return `${primary.where} does not answer, so ${gone.at(-1)!.where} may have the last copy`
    if (!hasQuorumWrites(primary)) return null
    const { members = [], needed = 0 } = infoOf(primary).quorum ?? {}
    if (members.filter(({ id, confirms }) => confirms && !ids.includes(id)).length >= needed) return null
    return `the sync set of ${primary.where} needs ${gone.at(-1)!.where} for its majority`
  })
}
