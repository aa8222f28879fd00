/** What a shard with quorum writes needs when nodes come and go. */

import { listedMembers } from '../../shared/replication/sync-set-summary.ts'
import type { ClusterNode } from '../deployment/model.ts'
import { Mistake } from '../mistake.ts'
import type { Operation } from '../operation/operation.ts'
import { parsePairs } from '../tools/connect/fields.ts'
import { attempt } from '../tools/failure.ts'
import { count } from '../tools/output.ts'
import { untilCluster } from './job.ts'
import { infoOf, isHeard, shardOf } from './nodes.ts'

/** The default of `quorum-min-servers`, for a user who may not ask. */
const MIN_SERVERS = 3

/** Also `no` for Redis and Valkey. */
export function modeOf(node: ClusterNode): string {
  return infoOf(node).quorum_mode ?? 'no'
}

export function hasQuorumWrites(node: ClusterNode): boolean {
  return modeOf(node) !== 'no'
}

export function isInSyncSet(node: ClusterNode): boolean {
  return Number(infoOf(node).quorum_generation) > 0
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
  if (!hasQuorumWrites(primary) || infoOf(node).quorum_mode !== undefined) return
  const what = `${node.where} is Redis, Valkey or an earlier Holdfast, and the shard has quorum writes`
  throw new Mistake(`${what}; "holdfast cluster quorum-writes no ${primary.where}" switches them off.`)
}

/** @param size the nodes that the shard of `primary` would have */
export async function refuseSmallShard(
  op: Operation,
  primary: ClusterNode,
  size: number,
  noun = 'node',
): Promise<void> {
  if (!hasQuorumWrites(primary)) return
  const reply = await attempt(op.ask(primary, 'CONFIG', 'GET', 'quorum-min-servers'))
  const least = Number(parsePairs(reply)['quorum-min-servers'] ?? MIN_SERVERS)
  if (size >= least) return
  const needs = `quorum writes need ${least} (quorum-min-servers)`
  const what = `The shard of ${primary.where} would have ${count(size, noun)}, but ${needs}`
  throw new Mistake(`${what}; give it more nodes, or switch quorum writes off.`)
}

/** Null if the primary has no quorum writes, or leads a sync set. */
export function lackOfLeader(primary: ClusterNode): string | null {
  const info = infoOf(primary)
  if (info.quorum_state === undefined || info.quorum_state === 'leader') return null
  return `${primary.where} leads no sync set: ${info.quorum_trouble || info.quorum_state}`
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
  const ids = gone.map(node => infoOf(node).quorum_member_id)
  await untilCluster(op, cluster => {
    const primary = shardOf(cluster, primaryId)?.primary
    if (primary === undefined) return null
    if (!isHeard(primary))
      return `${primary.where} does not answer, so ${gone.at(-1)!.where} may have the last copy`
    if (!hasQuorumWrites(primary)) return null
    const info = infoOf(primary)
    const confirming = listedMembers(info).filter(
      ({ id, state }) => (state === 'leader' || state === 'online') && !ids.includes(id),
    )
    if (confirming.length >= (Number(info.quorum_members_needed) || 0)) return null
    return `the sync set of ${primary.where} needs ${gone.at(-1)!.where} for its majority`
  })
}
