/**
 * `holdfast cluster fix`: does what a cluster cannot do by itself. Data is given up only in the shards that
 * the operator has named, and only while they are stopped.
 */
import { infosOf } from '../../../shared/health/observation.ts'
import { Displaced } from '../../core/deployment/cluster.ts'
import {
  answers,
  type Cluster,
  type ClusterNode,
  type ClusterShard,
  isAt,
  isSyncing,
} from '../../core/deployment/model.ts'
import { attempt, sentence } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import type { Address } from '../../core/io/address.ts'
import { nowMs } from '../../core/io/ports.ts'
import type { Operation, Step } from '../../core/operation/operation.ts'
import { count } from '../../core/output/output.ts'
import { electableIn, evenIfDiverged, refuseUnseen } from '../failover/accept-loss.ts'
import { enlist, meet } from './grow.ts'
import { inside, nodeAt, untilCluster } from './job.ts'
import { assignOwnerless, replaceShard, untilLeading } from './lost-slots.ts'
import {
  hasSlots,
  idsOf,
  infoOf,
  isBlank,
  isHeard,
  lackOfService,
  placesOf,
  shardOf,
  slotsText,
} from './nodes.ts'
import { acceptingLoss } from './quorum-writes.ts'
import { adoptIfDue, deploymentOf, mendRecords } from './records.ts'
import { shardRow } from './report.ts'
import { reshard } from './reshard.ts'
import { forget } from './shrink.ts'
import {
  displacements,
  ifAllMoved,
  isStopped,
  lastResort,
  stoppedShards,
  strangers,
  survivorAmong,
  UNASSIGNED,
} from './stops.ts'
import { isInSyncSet } from './sync-sets.ts'

/** @param accepted the ID of a node of each shard whose loss is accepted, or `UNASSIGNED` */
export async function recover(op: Operation, accepted: readonly string[]): Promise<void> {
  await reunite(op)
  const before = await op.cluster()
  deploymentOf(before.nodes)
  const named = before.shards.filter(shard => shard.servers.some(({ id }) => accepted.includes(id)))
  const stopped = named.filter(shard => isStopped(before, shard))
  for (const { primary, replicas } of stopped.map(shard => shardRow(before, shard)))
    refuseUnseen([primary, ...replicas])
  for (const { primary } of named.filter(shard => !stopped.includes(shard)))
    op.tell(`The shard of ${primary.where} has not stopped, and loses nothing.`)
  const steps: Step[] = []
  const revived: string[] = []
  for (const shard of stopped) {
    const take = async (): Promise<unknown> => revived.push(await revive(op, shard.primary.id))
    steps.push({ what: revival(op, before, shard).what, take })
  }
  if (accepted.includes(UNASSIGNED))
    steps.push({
      what: 'Give the slots without an owner to the shards that serve.',
      take: () => assignOwnerless(op),
    })
  // Such a run still mends the other shards, but it promises no plan that it cannot finish.
  const willFail = accepted.length === 0 && stoppedShards(before).some(shard => isHopeless(before, shard))
  await (willFail ? op.within({ tell: undefined }) : op).perform([
    ...steps,
    { what: 'Put any nodes that have come back empty into their shards.', take: () => readmit(op) },
    {
      what: 'When all shards serve, update their member records, and finish the moves of any open slots.',
      take: () => finish(inside(op), before, accepted.length > 0 ? revived : null),
    },
  ])
  const stop = op.dryRun && accepted.length === 0 ? lackOfShard(before) : null
  if (stop !== null) op.warn(sentence(`So far ${stop}`))
}

/** @param revived a node of each such shard; null if no loss is accepted */
async function finish(op: Operation, before: Cluster, revived: readonly string[] | null): Promise<void> {
  if (revived === null) {
    await adoptIfDue(op, await op.cluster())
    await untilCluster(op, lackOfShard)
    // An emptied primary has a shard to join only when its replica has taken over.
    if (stoppedShards(before).length > 0) await readmit(op)
  } else {
    for (const id of revived) await untilLeading(op, id)
    const cluster = await untilCluster(op, now => {
      const shard = stoppedShards(now).find(each => revived.some(id => shardOf(now, id) === each))
      return shard === undefined ? null : `the shard of ${shard.primary.where} does not serve`
    })
    // The report names what is left, with its command.
    if (stoppedShards(cluster).length + cluster.unassigned.length > 0) return
  }
  await mendRecords(op)
  await reshard(op, new Map(), () => [])
  await untilCluster(op, ({ nodes }) => lackOfService(nodes))
}

/** A failover may be under way. @throws Mistake if none can be */
function lackOfShard(cluster: Cluster): string | null {
  const stopped = stoppedShards(cluster)
  if (stopped.length === 0) return null
  const loading = stopped.flatMap(({ servers }) => servers).find(isSyncing)
  if (loading !== undefined) return `${loading.where} is loading data`
  const what = `the shard of ${stopped[0]!.primary.where} has stopped. Bring its nodes back with their data`
  const lack = `${what}. ${lastResort(cluster)}${ifAllMoved(cluster)}`
  if (stopped.some(shard => isHopeless(cluster, shard)))
    throw new Mistake(`Nothing was given up, but ${lack}`)
  return lack
}

function isHopeless(cluster: Cluster, shard: ClusterShard): boolean {
  return !shard.servers.some(answers) || shardRow(cluster, shard).quorumWrites?.state === 'halted'
}

/** Introduces members that have lost each other's addresses. Only then does it show what has stopped. */
async function reunite(op: Operation): Promise<void> {
  const pairs = strangers(await op.cluster())
  const take = async (): Promise<void> => {
    for (const pair of pairs) await meet(op, ...pair)
    await untilCluster(op, cluster => {
      const [pair] = strangers(cluster)
      return pair === undefined ? null : `${pair[0].where} has not met ${pair[1].where}`
    })
  }
  if (pairs.length > 0) await op.perform([{ what: 'Tell the nodes the new addresses of each other.', take }])
}

/** Plans anew, because the shard may have recovered meanwhile. Returns a node of the slots' shard. */
async function revive(op: Operation, memberId: string): Promise<string> {
  const cluster = await op.cluster()
  const shard = shardOf(cluster, memberId)
  return shard !== undefined && isStopped(cluster, shard) ? revival(op, cluster, shard).take() : memberId
}

/** Gives a stopped shard a primary with the latest data that is left. */
function revival(
  op: Operation,
  cluster: Cluster,
  shard: ClusterShard,
): { what: string; take(): Promise<string> } {
  const { primary, replicas, servers, slots } = shard
  const electable = electableIn(infosOf(shard))
  const candidate = replicas.find(({ where }) => where === electable)
  if (candidate !== undefined) {
    const what = `Let ${candidate.where} stand for election. Nothing is lost.`
    return {
      what,
      take: () => op.ask(candidate, 'CLUSTER', 'FAILOVER', 'FORCE').then(() => untilOwner(op, candidate)),
    }
  }
  const holder = servers.find(isInSyncSet)
  if (holder !== undefined) {
    const { what, take } = acceptingLoss(op, cluster, shard)
    return { what, take: () => take().then(() => holder.id) }
  }
  // It waits for replicas, until `untilLeading` lets it go on.
  if (isHeard(primary)) return { what: `Keep ${primary.where} as the primary.`, take: async () => primary.id }
  const best = survivorAmong(replicas)
  if (best === undefined) {
    const what = `Let the slots ${slotsText(slots)} begin empty.`
    return { what, take: async () => replaceShard(op, shard, await emptiedOf(op, cluster, shard)) }
  }
  const data = `the data of ${best.where} (${count(infoOf(best).keys, 'key')})`
  const take = async (): Promise<string> => {
    const session = await op.connections.session(best)
    await evenIfDiverged(session, infoOf(best), () => session.ask('CLUSTER', 'FAILOVER', 'TAKEOVER'))
    op.warn(`Going on with ${data}. Writes that it had not received are lost.`)
    return untilOwner(op, best)
  }
  return { what: `Go on with ${data}.`, take }
}

async function untilOwner(op: Operation, { id, where }: ClusterNode): Promise<string> {
  await untilCluster(op, cluster => {
    const shard = shardOf(cluster, id)
    return shard?.slots.length && isHeard(shard.primary) ? null : `${where} has not taken over`
  })
  return id
}

/**
 * The empty nodes at the addresses of a shard's lost members. An interrupted run may have made them members
 * already, without slots.
 */
async function emptiedOf(op: Operation, cluster: Cluster, shard: ClusterShard): Promise<Address[]> {
  const found: Address[] = []
  for (const { address, sibling } of displacements(cluster, op.target.tls !== null)) {
    if (shardOf(cluster, sibling) !== shard) continue
    const node = await attempt(nodeAt(op, address))
    if (node instanceof Mistake || infoOf(node).keys > 0 || node.line.slots.length > 0) continue
    const home = shardOf(cluster, node.id)
    if (home === undefined ? isBlank(node) : !hasSlots(home)) found.push(address)
  }
  return found
}

/** The survey finds a new node at an old address at once, and the other nodes only with their next ping. */
function untilNoticed(op: Operation): Promise<Cluster> {
  const deadline = nowMs() + op.target.timeoutMs
  return untilCluster(op, cluster => {
    const noticed = idsOf(displacements(cluster))
    const node = cluster.nodes.find(({ id, answer }) => answer instanceof Displaced && !noticed.includes(id))
    return node === undefined || nowMs() > deadline ? null : `no node has noticed that ${node.where} is new`
  })
}

/** Makes emptied nodes replicas in the shards of their former selves, which are then forgotten. */
async function readmit(op: Operation): Promise<void> {
  const cluster = await untilNoticed(op)
  for (const shard of cluster.shards.filter(({ primary, slots }) => slots.length > 0 && isHeard(primary))) {
    const emptied = await emptiedOf(op, cluster, shard)
    if (emptied.length > 0) await enlist(op, emptied, shard.primary)
  }
  const now = await op.cluster()
  const replaced = displacements(now, op.target.tls !== null).filter(({ id, address }) => {
    const shard = shardOf(now, id)
    const isNeeded = shard !== undefined && hasSlots(shard) && !isHeard(shard.primary)
    return !isNeeded && now.nodes.filter(isHeard).some(node => placesOf(node).some(at => isAt(at, address)))
  })
  await forget(op, idsOf(replaced))
}
