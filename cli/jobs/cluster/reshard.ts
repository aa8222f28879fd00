/**
 * Moves slots until a plan is empty. It reads the cluster and plans anew after each batch, so it goes on
 * after a failover, and after an earlier run that was interrupted.
 */

import type { Cluster, ClusterNode, ClusterShard } from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { sleep } from '../../core/io/ports.ts'
import type { Operation, Step } from '../../core/operation/operation.ts'
import { count, size } from '../../core/output/output.ts'
import { Cancelled, moveAtomically, pendingMigration } from './atomic-move.ts'
import { mindMoves } from './equipment.ts'
import { busyIf, untilCluster } from './job.ts'
import { closeSlot, moveByKeys, openSlots } from './legacy-move.ts'
import {
  dissentersOnSlots,
  hasSlots,
  idsOf,
  infoOf,
  isHeard,
  lackOfService,
  shardOf,
  shardWith,
  slotsText,
} from './nodes.ts'
import { type Holding, type Move, planBalance } from './plan.ts'
import { lastResort } from './stops.ts'

/** An atomic batch has about so many keys: that is what a failure costs, and the step of the progress. */
const BATCH = { keys: 250_000, slots: 1024, legacySlots: 64 }
/** How often in a row a batch may fail. */
const ATTEMPTS = 3
const RETRY_MS = 300

/** By the ID of any node of a shard. A shard without one has 1 if it has slots, else 0. */
export type Weights = ReadonlyMap<string, number>

export type Planner = (holdings: readonly Holding[]) => Move[]

/** How slots may move. */
export interface Moving {
  /** Also to a shard that is likely to exceed its `maxmemory` with them. */
  readonly ignoreMemory?: boolean | undefined
  /** The bytes of each slot, if they have been measured. */
  readonly sizes?: Float64Array | undefined
}

/**
 * `reshard` as a step of another job.
 * @param cluster as the earlier steps will leave it
 * @param joining the nodes of a shard that they will add
 */
export async function resharding(
  op: Operation,
  cluster: Cluster,
  weights: Weights,
  planner: Planner,
  moving: Moving,
  joining: readonly ClusterNode[] = [],
): Promise<Step> {
  const moves = planOf(cluster, weights, planner)
  // A real run looks again when the cluster is at rest, and tells of evictions then.
  if (!moving.ignoreMemory)
    refuseOverflow(op.dryRun ? op : op.within({ tell: undefined }), cluster, moves, moving.sizes)
  await mindMoves(op, cluster, moves, joining)
  const texts = moves.map(move => moveText(cluster, move))
  const what = moves.length === 0 ? 'Wait until no slot moves.' : `Move ${texts.join('; ')}.`
  return { what, take: () => reshard(op, weights, planner, moving) }
}

export function moveText(cluster: Cluster, { from, to, slots }: Move): string {
  const [source, target] = [from, to].map(id => shardWith(cluster, id).primary.where)
  return `${count(slots.length, 'slot')} (${slotsText(slots)}) from ${source} to ${target}`
}

export async function reshard(
  op: Operation,
  weights: Weights,
  planner: Planner = planBalance,
  { ignoreMemory, sizes }: Moving = {},
): Promise<void> {
  const byNode = spread(await op.cluster(), weights)
  // A migration of an earlier run may end between a survey and its question about migrations.
  await untilAtRest(op, byNode)
  let total = 0
  for (let failures = 0; ;) {
    const cluster = await untilAtRest(op, byNode)
    const [open] = openSlots(cluster)
    const moves = planner(holdingsOf(cluster, byNode))
    const left = moves.reduce((sum, { slots }) => sum + slots.length, 0)
    if (total === 0 && !ignoreMemory) refuseOverflow(op, cluster, moves, sizes)
    total = Math.max(total, left)
    let moved = total - left
    if (total > 0) op.options.progress?.(moved, total)
    if (open === undefined && left === 0) return
    const advance = (slots: number): void => op.options.progress?.((moved += slots), total)
    const failure = await attempt(
      open === undefined ? moveBatch(op, cluster, moves[0]!, advance) : closeSlot(op, cluster, open),
    )
    failures = failure instanceof Mistake ? failures + 1 : 0
    if (failure instanceof Cancelled || failures === ATTEMPTS) throw failure
    if (failure instanceof Mistake) {
      op.tell(`${failure.message} Trying again.`)
      await sleep(RETRY_MS * failures)
    }
  }
}

/**
 * A shard that is full fails the move half way, unless it may evict any key: a cache is always full. Slots
 * that have not been measured are taken to be equally large.
 */
function refuseOverflow(op: Operation, cluster: Cluster, moves: readonly Move[], sizes?: Float64Array): void {
  const bytesOf = ({ from, slots }: Move): number =>
    sizes
      ? slots.reduce((sum, slot) => sum + sizes[slot]!, 0)
      : ((infoOf(shardOf(cluster, from)!.primary).memory.dataset || 0) * slots.length) /
        shardOf(cluster, from)!.slots.length
  for (const [to, incoming] of Map.groupBy(moves, move => move.to)) {
    const more = Math.round(incoming.reduce((sum, move) => sum + bytesOf(move), 0))
    const { primary } = shardOf(cluster, to)!
    const { used, max: limit, policy = '' } = infoOf(primary).memory
    if (!(limit > 0 && used + more > limit)) continue
    const would = `uses ${size(used)} and would get about ${size(more)}`
    const figures = `${primary.where} ${would}, but its maxmemory is ${size(limit)}`
    // An earlier run may have moved some.
    if (!policy.startsWith('allkeys-')) throw new Mistake(`${figures}. The slots stay where they are now.`)
    op.tell(`${figures}. It will evict keys (${policy}).`)
  }
}

/** What `reshard` would do now. */
export function planOf(cluster: Cluster, weights: Weights, planner: Planner = planBalance): Move[] {
  return planner(holdingsOf(cluster, spread(cluster, weights)))
}

/**
 * Gives every node its shard's weight, which so outlasts a failover. Later only primaries count, because a
 * shard that has lost its last slot may become a part of another.
 */
function spread(cluster: Cluster, weights: Weights): Weights {
  return new Map(
    cluster.shards.flatMap(shard => {
      const ids = idsOf(shard.servers)
      const given = ids.map(id => weights.get(id)).find(weight => weight !== undefined)
      return ids.map(id => [id, given ?? Number(hasSlots(shard))] as const)
    }),
  )
}

function weightOf({ primary, slots }: ClusterShard, byNode: Weights): number {
  return byNode.get(primary.id) ?? Number(slots.length > 0)
}

function holdingsOf({ shards }: Cluster, byNode: Weights): Holding[] {
  const holdings = shards.map(shard => ({
    id: shard.primary.id,
    slots: shard.slots,
    weight: weightOf(shard, byNode),
  }))
  if (holdings.some(({ weight }) => weight > 0)) return holdings
  throw new Mistake('No shard would be left for the slots.')
}

/** Waits until the primaries that take part answer and agree, and no atomic migration runs. */
function untilAtRest(op: Operation, byNode: Weights): Promise<Cluster> {
  return untilCluster(op, async (cluster): Promise<string | null> => {
    const shards = cluster.shards.filter(shard => hasSlots(shard) || weightOf(shard, byNode) > 0)
    const primaries = shards.map(({ primary }) => primary)
    const silent = primaries.find(node => !isHeard(node))
    if (silent?.answer instanceof Mistake) return `a primary is missing. ${silent.answer.message}`
    if (silent !== undefined) return busyIf(op, true, `${silent.where} is loading its data`)
    for (const node of primaries.filter(node => infoOf(node).isOurs)) {
      const pending = await attempt(pendingMigration(op, node))
      if (pending !== null) return pending instanceof Mistake ? pending.message : pending
    }
    const dissenter = dissentersOnSlots(cluster).find(node => primaries.includes(node))
    if (cluster.unassigned.length > 0) {
      const remedy = `Finish "holdfast cluster create", or bring their owner back. ${lastResort(cluster)}`
      const lacks = `node has the slots ${slotsText(cluster.unassigned)}. ${remedy}`
      // They may be on their way between two nodes; after DELSLOTS the others name the old owner for good.
      if (dissenter !== undefined) return `no ${lacks.replace(/\.$/, '')}`
      throw new Mistake(`No ${lacks}`)
    }
    if (dissenter !== undefined) return `${dissenter.where} disagrees about the slots' owners`
    return lackOfService(primaries)
  })
}

/** @param advance called with 1 for each slot that moves alone, and with 0 while a range is on its way */
async function moveBatch(
  op: Operation,
  cluster: Cluster,
  { from, to, slots }: Move,
  advance: (slots: number) => void,
): Promise<void> {
  const { primary: source, slots: owned } = shardOf(cluster, from)!
  const target = shardOf(cluster, to)!.primary
  // The plan takes a shard's highest slots, so from the top its ranges stay whole.
  if (infoOf(source).isOurs && infoOf(target).isOurs) {
    const keysPerSlot = infoOf(source).keys / owned.length
    const most = Math.min(BATCH.slots, Math.ceil(BATCH.keys / keysPerSlot))
    return moveAtomically(op, source, target, slots.slice(-most), () => advance(0))
  }
  for (const slot of slots.slice(-BATCH.legacySlots).reverse()) {
    await moveByKeys(op, cluster, source, target, slot)
    advance(1)
  }
}
