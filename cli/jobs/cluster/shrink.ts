/** Takes nodes out of a cluster, without the loss of a slot or a write. */

import type { HeardProxy } from '../../../shared/replication/briefing.ts'
import { answers, type Cluster, type ClusterNode, type ClusterShard } from '../../core/deployment/model.ts'
import { knowsProxies, proxiesAt } from '../../core/deployment/shard-proxies.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText } from '../../core/io/address.ts'
import { sleep } from '../../core/io/ports.ts'
import type { Operation } from '../../core/operation/operation.ts'
import { refuseAborted } from '../../core/operation/patience.ts'
import { isVoter } from '../members/steps.ts'
import { failOver } from './failover.ts'
import { inside, untilCluster } from './job.ts'
import { openSlots } from './legacy-move.ts'
import {
  dissentersOnSlots,
  hasSlots,
  idsOf,
  infoOf,
  isHeard,
  isLinked,
  knows,
  nodesText,
  shardOf,
  shardWith,
} from './nodes.ts'
import { planEmptying } from './plan.ts'
import { entryFor, unlisting } from './records.ts'
import { type Moving, resharding } from './reshard.ts'
import { lastResort } from './stops.ts'
import { lackOfLeader, refuseSmallShard, untilSpared } from './sync-sets.ts'

type Leaves = (node: ClusterNode) => boolean

const PROXY_WAIT_MS = 10_000
/** The connections of a proxy's clients come back after the one that `PROXY LIST` shows. */
const SESSIONS_MS = 1000

/**
 * Removes nodes, which end blank and with new IDs. A shard of which all nodes leave gives its slots to the
 * others first; any other primary hands over to a replica that stays. IDs that nobody knows are done.
 */
export async function removeNodes(op: Operation, ids: readonly string[], moving: Moving = {}): Promise<void> {
  const leaves = ({ id }: ClusterNode): boolean => ids.includes(id)
  const cluster = await op.cluster()
  if (!cluster.nodes.some(leaves)) return
  refuseRemoval(cluster, leaves)
  const ending = cluster.shards.filter(({ servers }) => servers.every(leaves))
  const staying = cluster.shards.filter(shard => !ending.includes(shard))
  for (const shard of staying) refuseTooFew(shard, leaves)
  const steps = await unlisting(
    op,
    staying,
    cluster.nodes.filter(node => !leaves(node)),
  )
  for (const { primary } of staying.filter(shard => leaves(shard.primary)))
    steps.push({
      what: `See that ${primary.where} has handed over.`,
      take: () => relieve(op, primary.id, leaves),
    })
  const emptied = ending.filter(hasSlots).flatMap(({ servers }) => servers)
  // A living primary without slots may be getting some. A handover to a dead one rests only after FORGET.
  if (ending.some(({ primary }) => answers(primary))) {
    const move = await resharding(
      op,
      cluster,
      new Map(emptied.map(({ id }) => [id, 0])),
      planEmptying,
      moving,
    )
    steps.push({ ...move, take: () => pin(op, emptied).then(move.take) })
  }
  const what = `Take ${nodesText(cluster.nodes.filter(leaves))} out of the cluster.`
  const take = async (): Promise<void> => {
    if (emptied.length > 0 && cluster.nodes.some(knowsProxies)) await awaitProxies(op, leaves)
    await dismiss(op, leaves)
  }
  await op.perform([...steps, { what, take }])
}

/**
 * Only a shard knows whether the requests have run that were in flight when a proxy lost it. So one that has
 * given up its slots waits a while for a primary, and for the proxies that reach other nodes, but not that.
 */
async function awaitProxies(op: Operation, leaves: Leaves): Promise<void> {
  let hasProxies = false
  const watching = async (nodes: readonly ClusterNode[]): Promise<HeardProxy[]> =>
    (await proxiesAt(op.connections, nodes)).filter(({ isWatching }) => isWatching)
  const look = async (): Promise<string | null> => {
    const { nodes, shards } = await op.cluster()
    const all = await watching(nodes)
    hasProxies = all.length > 0
    const living = shards.filter(({ primary, servers }) => leaves(primary) && servers.some(answers))
    for (const { primary } of hasProxies ? living : []) {
      const lack = isHeard(primary) ? lackOfLeader(primary) : `${primary.where} has no successor`
      if (lack !== null) return lack
      const back = await watching([primary])
      const away = all.find(({ runId }) => !back.some(each => each.runId === runId))
      if (away !== undefined) return `the proxy ${addressText(away)} does not reach ${primary.where}`
    }
    return null
  }
  const gaveUp = (lack: string): string =>
    `${lack} A proxy's clients with requests in flight there may be closed.`
  const failure = await attempt(op.until(look, { waitMs: PROXY_WAIT_MS, gaveUp }))
  refuseAborted(op.options.signal)
  if (failure instanceof Mistake) op.warn(failure.message)
  else if (hasProxies) await sleep(SESSIONS_MS)
  op.renew()
}

/** A change of the shard's record has done this already. */
async function relieve(op: Operation, id: string, leaves: Leaves): Promise<void> {
  const { primary, replicas } = shardWith(await op.cluster(), id)
  const staying = replicas.filter(node => !leaves(node))
  const heir = staying.find(isLinked) ?? staying[0]
  if (leaves(primary) && heir !== undefined) await failOver(inside(op), heir.id)
}

/** Else they would copy all data of the shard that gets their last slot. A user may lack CONFIG. */
async function pin(op: Operation, nodes: readonly ClusterNode[]): Promise<void> {
  for (const node of nodes.filter(isHeard))
    await attempt(op.ask(node, 'CONFIG', 'SET', 'cluster-allow-replica-migration', 'no'))
}

/** To forget the dead takes nothing away. */
function refuseTooFew(shard: ClusterShard, leaves: Leaves): void {
  const { primary, servers, record } = shard
  const voters = servers.filter(node => record === null || isVoter(entryFor(record.members, node)))
  const leaving = voters.filter(leaves)
  if (leaving.some(isHeard))
    refuseSmallShard(primary, voters.length - leaving.length, record ? 'voter' : 'node')
}

function refuseRemoval(cluster: Cluster, leaves: Leaves): void {
  if (!cluster.shards.some(shard => hasSlots(shard) && !shard.servers.every(leaves))) {
    throw new Mistake('No shard would be left for the slots; the last one cannot be removed.')
  }
  for (const node of cluster.nodes) {
    if (leaves(node) && node.info?.isLoading && !isHeard(node))
      throw new Mistake(`${node.where} is loading its data, and cannot be reset yet: wait, or stop it.`)
    if (leaves(node) || !(node.answer instanceof Mistake)) continue
    const remedy = 'It would bring the others back when it returns: start it, or remove it too'
    throw new Mistake(`${node.answer.message} ${remedy}.`)
  }
  for (const { slot, targets } of openSlots(cluster)) {
    const dead = targets.find(node => leaves(node) && node.answer instanceof Mistake)
    if (dead === undefined) continue
    const remedy = `start it, or give them up with CLUSTER SETSLOT ${slot} STABLE on the slot's owner`
    throw new Mistake(`${dead.where} is down, and may have keys of the open slot ${slot}: ${remedy}.`)
  }
  for (const { primary, replicas, slots } of cluster.shards.filter(shard => leaves(shard.primary))) {
    if (slots.length > 0 && primary.answer instanceof Mistake) {
      const remedy = `start it, or let a replica take over. ${lastResort(cluster)}`
      throw new Mistake(`${primary.answer.message} It has slots: ${remedy}`)
    }
    const staying = replicas.find(node => !leaves(node))
    if (slots.length === 0 && staying !== undefined) {
      throw new Mistake(`${staying.where} would have no primary; remove it together with ${primary.where}.`)
    }
  }
}

/**
 * The nodes forget the cluster before it forgets them, and keep their IDs until then: as long as anybody
 * knows them, the next run finds them. The cluster refuses a forgotten ID for a minute, so they get new ones.
 */
async function dismiss(op: Operation, leaves: Leaves): Promise<void> {
  const cluster = await untilCluster(op, cluster => {
    for (const { primary, replicas, slots } of cluster.shards.filter(shard => leaves(shard.primary))) {
      if (slots.length > 0 || !replicas.every(leaves)) {
        throw new Mistake(`${primary.where} has got slots or a replica meanwhile; run this again.`)
      }
      const { keys } = infoOf(primary)
      if (keys > 0) return `${primary.where} still has keys, though it has no slots`
    }
    const dissenter = dissentersOnSlots(cluster).find(node => !leaves(node))
    return dissenter === undefined ? null : `${dissenter.where} disagrees about the slots' owners`
  })
  const leaving = cluster.nodes.filter(leaves)
  const alive = leaving.filter(isHeard).sort((a, b) => Number(!a.line.primary) - Number(!b.line.primary))
  for (const [at, node] of alive.entries()) {
    const primary = shardOf(cluster, node.id)?.primary
    if (primary !== undefined && !leaves(primary)) await untilSpared(op, primary.id, alive.slice(0, at + 1))
    await op.ask(node, 'CLUSTER', 'RESET', 'SOFT')
  }
  await forget(op, idsOf(leaving))
  for (const node of alive) await op.ask(node, 'CLUSTER', 'RESET', 'HARD')
  for (const node of leaving) {
    const state = alive.includes(node) ? 'is blank, and can be stopped' : 'must not start with its nodes.conf'
    op.tell(`${node.where} has left the cluster. It ${state}.`)
  }
}

/** Returns when no other node that answers knows these. */
export async function forget(op: Operation, ids: readonly string[]): Promise<void> {
  await untilCluster(op, async ({ nodes }) => {
    const knowing = nodes.filter(node => !ids.includes(node.id))
    const asked = knowing.flatMap(node =>
      ids.filter(id => knows(node, id)).map(id => attempt(op.ask(node, 'CLUSTER', 'FORGET', id))),
    )
    const refusal = (await Promise.all(asked)).find(reply => reply instanceof Mistake)
    return asked.length === 0 ? null : (refusal?.message ?? 'the nodes are still known')
  })
}
