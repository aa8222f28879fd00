/** Gives new owners to slots whose keys are gone. */

import type { Cluster, ClusterNode, ClusterShard } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Address } from '../../core/io/address.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { goOnAlone } from '../failover/accept-loss.ts'
import { slotsOfferedTo } from './atomic-move.ts'
import { enlist } from './grow.ts'
import { busyIf, inside, nodeAt, transact, untilCluster } from './job.ts'
import { copyFunctions } from './libraries.ts'
import { hasSlots, idsOf, infoOf, isHeard, rangesOf, shardOf, slotsOf, slotsText } from './nodes.ts'
import { raisingMode } from './quorum-writes.ts'
import { foundShard, idFor } from './records.ts'
import { forget } from './shrink.ts'
import { isStopped } from './stops.ts'
import { lackOfLeader, refuseMixedModes } from './sync-sets.ts'

/**
 * Lets the slots of a shard without data begin empty: on its nodes that have come back empty, or else on the
 * other shards. Returns the ID of a new owner.
 * @param blank the nodes that have come back without their nodes.conf
 */
export async function replaceShard(
  op: Operation,
  lost: ClusterShard,
  blank: readonly Address[],
): Promise<string> {
  // These return to their source, with their keys, when the shard is forgotten.
  const offered = await slotsOfferedTo(op, lost.servers)
  const slots = lost.slots.filter(slot => !offered.has(slot))
  const [model] = servingPrimaries(await op.cluster())
  const empty = lost.replicas.filter(isHeard)
  const heirs = [...empty.map(({ address }) => address), ...blank]
  if (model !== undefined) for (const address of heirs) refuseMixedModes([model, await nodeAt(op, address)])
  // They keep their IDs, and the other nodes find them again.
  if (empty.length > 0) await op.ask(empty[0]!, 'CLUSTER', 'REPLICATE', 'NO', 'ONE')
  const heirId = heirs.length === 0 ? null : await enlist(op, heirs)
  if (heirId !== null) await untilLeading(op, heirId)
  const cluster = await op.cluster()
  const owners = heirId === null ? servingPrimaries(cluster) : [shardOf(cluster, heirId)!.primary]
  // Afterwards nothing would show that they are missing. The other shards may have only replicas left.
  const library = [model ?? [], cluster.nodes].flat().find(node => infoOf(node).libraries) ?? model
  if (heirId !== null && library !== undefined) await copyFunctions(op, library, owners[0]!)
  for (const { take } of heirId === null ? [] : raisingMode(op, cluster, owners[0]!)) {
    const failure = await attempt(take())
    if (failure instanceof Mistake) op.warn(`The new shard has weaker quorum writes. ${failure.message}`)
  }
  await deal(op, slots, owners)
  const gone = lost.servers.filter(node => !isHeard(node))
  await forget(op, idsOf(gone))
  const caution = 'No lost node may start with its old files'
  if (slots.length > 0) op.warn(`The keys of the slots ${slotsText(slots)} are lost. ${caution}.`)
  return owners[0]!.id
}

/** A primary that still has keys of such a slot gets it. */
export async function assignOwnerless(op: Operation): Promise<void> {
  const cluster = await op.cluster()
  const primaries = servingPrimaries(cluster)
  let rest = cluster.unassigned
  for (const primary of primaries) {
    const counts = await Promise.all(rest.map(slot => op.ask(primary, 'CLUSTER', 'COUNTKEYSINSLOT', slot)))
    const held = rest.filter((_, at) => counts[at] !== 0)
    await claim(op, primary, held)
    rest = rest.filter((_, at) => counts[at] === 0)
  }
  if (rest.length > 0) await deal(op, rest, primaries)
}

/** Waits until a shard with quorum writes has a leader, however few nodes are left. Founds a new shard. */
export async function untilLeading(op: Operation, memberId: string): Promise<void> {
  const cluster = await op.cluster()
  const shard = shardOf(cluster, memberId)
  if (shard === undefined || !isHeard(shard.primary)) return
  const { primary } = shard
  const isUnled = lackOfLeader(primary) !== null
  const isNew = shard.record === null && (isUnled || infoOf(primary).deploymentState === 'unfounded')
  const { deployment, info } = primary
  if (isNew && (deployment !== undefined || info?.quorum?.state === 'forming'))
    return foundShard(inside(op), shard, deployment ?? idFor(cluster.nodes))
  if (!isUnled) return
  await untilCluster(op, async cluster => {
    await goOnAlone(await op.connections.session(primary))
    const now = shardOf(cluster, primary.id)
    const lack = lackOfLeader(now?.primary ?? primary)
    const isBusy = now?.replicas.some(node => infoOf(node).isInFullSync) === true
    return lack && busyIf(op, isBusy, lack)
  })
}

function servingPrimaries(cluster: Cluster): ClusterNode[] {
  return cluster.shards
    .filter(shard => hasSlots(shard) && !isStopped(cluster, shard) && isHeard(shard.primary))
    .map(({ primary }) => primary)
}

/** Divides the slots evenly. */
async function deal(op: Operation, slots: readonly number[], owners: readonly ClusterNode[]): Promise<void> {
  if (owners.length === 0)
    throw new Mistake('No shard is left to take the slots; run "holdfast cluster create <nodes>".')
  const start = (at: number): number => Math.round((at * slots.length) / owners.length)
  for (const [at, owner] of owners.entries()) await claim(op, owner, slots.slice(start(at), start(at + 1)))
}

/** In one transaction, so that the slots are never without an owner; returns when all nodes have heard. */
async function claim(op: Operation, node: ClusterNode, slots: readonly number[]): Promise<void> {
  if (slots.length === 0) return
  const known = new Set((await nodeAt(op, node.address)).table!.lines.flatMap(slotsOf))
  const taken = slots.filter(slot => known.has(slot))
  op.tell(`${node.where} gets the slots ${slotsText(slots)}.`)
  const release = taken.length > 0 ? [['DELSLOTSRANGE', ...rangesOf(taken).flat()]] : []
  await transact(op, node, [...release, ['ADDSLOTSRANGE', ...rangesOf(slots).flat()], ['BUMPEPOCH']])
  await untilCluster(op, ({ nodes }) => {
    const hasHeard = (other: ClusterNode): boolean =>
      other.table!.lines.some(line => line.id === node.id && slotsOf(line).includes(slots[0]!))
    const behind = nodes.filter(isHeard).find(other => !hasHeard(other))
    return behind === undefined ? null : `${behind.where} has not heard of the slots' new owner`
  })
}
