/**
 * Keeps the record of each shard in step with its nodes. A node is listed after it has joined the shard, and
 * unlisted before it leaves. Without a `deployment-id` and quorum writes, nothing here sends a request.
 */
import { MEMBERS_MAX } from '../../../server/quorum/sync-set.ts'
import { parsePairs } from '../../../shared/health/fields.ts'
import type { DeploymentMember } from '../../../shared/replication/deployment.ts'
import {
  answers,
  type Cluster,
  type ClusterNode,
  type ClusterShard,
  type Contact,
  entryOf,
  isAt,
  isSyncing,
  type Place,
} from '../../core/deployment/model.ts'
import { attempt } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText } from '../../core/io/address.ts'
import { randomHex } from '../../core/io/ports.ts'
import type { Operation, Step } from '../../core/operation/operation.ts'
import { type ChangeOptions, changeMembers } from '../members/change.ts'
import { giveId } from '../members/enlist.ts'
import { found } from '../members/found.ts'
import { isVoter, type Members } from '../members/steps.ts'
import { inside, rehearsed, servingCluster, untilCluster } from './job.ts'
import { hasSlots, idsOf, infoOf, isHeard, nodesText, placesOf, shardOf, shardWith } from './nodes.ts'
import { hasQuorumWrites, lackOfLeader, refuseSmallShard } from './sync-sets.ts'

export type Edit = (present: Members) => Members
export type Role = DeploymentMember['role']

/**
 * The `deployment-id` of those that have one.
 * @throws Mistake if they have several
 */
export function deploymentOf(nodes: readonly ClusterNode[]): string | undefined {
  const [first, ...others] = nodes.filter(({ deployment }) => deployment)
  const stranger = others.find(({ deployment }) => deployment !== first!.deployment)
  if (stranger === undefined) return first?.deployment
  const what = `${stranger.where} has the deployment-id ${stranger.deployment}`
  throw new Mistake(`${what}, and ${first!.where} has ${first!.deployment}; a cluster has only one.`)
}

/** For a shard with quorum writes, which need a record: the `deployment-id` of the cluster, or a new one. */
export function idFor(nodes: readonly ClusterNode[]): string {
  return deploymentOf(nodes) ?? randomHex(8)
}

function hasId({ memberId }: ClusterNode, { id }: DeploymentMember): boolean {
  return id !== undefined && id === memberId
}

/** A node that is silent, or has lost its disk, is known by its address. */
export function entryFor(members: Members, node: ClusterNode): DeploymentMember | undefined {
  const isThere = (entry: Place): boolean => placesOf(node).some(place => isAt(place, entry))
  return members.find(entry => hasId(node, entry)) ?? members.find(isThere)
}

/** A new entry, without a role. If the node announces another address, its primary corrects that. */
async function entryAt(op: Operation, node: ClusterNode): Promise<Contact<'server'>> {
  const set = parsePairs(await attempt(op.ask(node, 'CONFIG', 'GET', 'replica-announce-*')))
  const host = set['replica-announce-ip'] || node.line.ip || node.ip!
  return { kind: 'server', host, port: Number(set['replica-announce-port']) || node.line.tcpPort }
}

/** For the jobs that a shard has in common with a site. They find a node also where it will be listed. */
export async function inShard(op: Operation, { servers }: ClusterShard): Promise<Operation> {
  const entries = new Map<string, Place>()
  for (const node of servers.filter(answers)) entries.set(node.id, await entryAt(op, node))
  const shardIn = (cluster: Cluster): ClusterShard => {
    // In a failover, the former primary is a shard of its own for a moment.
    const parts = servers.flatMap(({ id }) => shardOf(cluster, id) ?? [])
    const shard = parts.find(hasSlots) ?? shardWith(cluster, servers[0]!.id)
    const announced = shard.servers.filter(answers).map(node => ({ ...node, ...entries.get(node.id) }))
    return { ...shard, asked: [...announced, ...shard.asked] }
  }
  return op.within({ shardIn })
}

function refuseSilent(nodes: readonly ClusterNode[]): void {
  const silent = nodes.find(node => !isHeard(node))
  if (silent === undefined) return
  const way = isSyncing(silent) ? 'wait until it has loaded its data' : 'start or remove it'
  throw new Mistake(`${silent.where} does not serve, and may know of an earlier founding; ${way}.`)
}

// Founding --------------------------------------------------------------------------------------------------

/** Founds a shard of its nodes that answer, or finishes that. */
export async function foundShard(op: Operation, shard: ClusterShard, id: string): Promise<void> {
  const { primary, record: last } = shard
  const members: DeploymentMember[] = []
  for (const [at, node] of shard.servers.filter(isHeard).entries())
    members.push({
      ...(await entryAt(op, node)),
      role: at < MEMBERS_MAX ? 'voter' : 'learner',
      id: node.memberId,
    })
  // The primary has lost its files, and has not been replaced. Its replicas keep their copies for ever.
  const isFollowed = shard.replicas.every(node => node.info?.link?.isUp)
  if (last !== null && lacksRecord(shard) && isFollowed && !hasQuorumWrites(primary) && !op.dryRun) {
    const kept = members.map(member => ({ ...member, ...entryOf(last.members, member), id: member.id }))
    const next = { ...last, generation: last.generation + 1, version: 1, members: kept }
    await op.ask(primary, 'DEPLOYMENT', 'FOUND', JSON.stringify(next))
  }
  await found(await inShard(op, shard), { id, members })
}

function lacksRecord({ primary }: ClusterShard): boolean {
  return !primary.info?.hasRecord
}

function isUnfounded(shard: ClusterShard): boolean {
  return lacksRecord(shard) || shard.primary.info?.quorum?.state === 'forming'
}

/** Founds every shard that is not founded, with `id` if no node has one. Returns those shards. */
export async function adopt(op: Operation, id?: string): Promise<ClusterShard[]> {
  const cluster = await servingCluster(op)
  const deployment = deploymentOf(cluster.nodes) ?? id
  const shards = cluster.shards.filter(
    shard => isUnfounded(shard) && shard.slots.length + shard.replicas.length > 0,
  )
  if (deployment === undefined || shards.length === 0) return []
  // A dead primary that was replaced is in no shard.
  refuseSilent(cluster.nodes)
  const steps: Step[] = []
  for (const shard of shards) {
    if (lackOfLeader(shard.primary)) refuseSmallShard(shard.primary, shard.servers.length)
    const what = `Found the shard of ${nodesText(shard.servers)}.`
    steps.push(await rehearsed(op, what, op => foundShard(op, shard, deployment)))
  }
  await op.perform(steps)
  return shards
}

/** The same once every node answers and has the directive: so never in the middle of an upgrade. */
export async function adoptIfDue(op: Operation, { nodes }: Cluster): Promise<void> {
  if (!nodes.every(node => infoOf(node).deploymentId)) return
  const failure = await attempt(adopt(op))
  if (failure instanceof Mistake) op.warn(`A shard is still not founded. ${failure.message}`)
}

/** Founds the shard of that node, or else lists its unlisted nodes. */
export async function recordShard(op: Operation, memberId: string): Promise<void> {
  const cluster = await op.cluster()
  const shard = shardWith(cluster, memberId)
  const nodes = shard.servers
  const id = hasQuorumWrites(shard.primary) ? idFor(cluster.nodes) : deploymentOf(cluster.nodes)
  if (id === undefined) return
  if (!isUnfounded(shard)) {
    const unlisted = nodes.filter(node => isHeard(node) && !entryFor(shard.record!.members, node))
    for (const node of unlisted) await list(op, shard, node)
    return
  }
  refuseSilent(nodes)
  if (!nodes.some(({ isOutdated }) => isOutdated)) await foundShard(op, shard, id)
}

// Changes ---------------------------------------------------------------------------------------------------

function takesChanges(shard: ClusterShard): boolean {
  return !lacksRecord(shard) && lackOfLeader(shard.primary) === null
}

/** It may move the primary, and then waits until the shard's nodes agree on the new one. */
export async function changeShard(
  op: Operation,
  shard: ClusterShard,
  edit: Edit,
  options: ChangeOptions = {},
): Promise<void> {
  await changeMembers(await inShard(op, shard), edit, options)
  if (op.dryRun) return
  const ids = idsOf(shard.servers)
  await untilCluster(op, cluster => {
    const nodes = cluster.nodes.filter(node => ids.includes(node.id) && isHeard(node))
    const primaries = new Set(nodes.map(({ id, line }) => line.primary ?? id))
    return primaries.size === 1 ? null : `the shard of ${shard.primary.where} changes its primary`
  })
}

/** Lists a node in its shard, if that has a record; by default as a voter while there is room. */
export async function list(
  op: Operation,
  shard: ClusterShard,
  node: ClusterNode,
  role?: Role,
): Promise<void> {
  if (shard.record === null || node.isOutdated) return
  // Without it, it could not take the entry of a former node at its address.
  await giveId(op, node, shard.record.id)
  const fresh = await entryAt(op, node)
  await changeShard(op, shard, present => {
    const entry = entryFor(present, node) ?? entryOf(present, fresh)
    const others = present.filter(each => each !== entry)
    const usual = others.filter(isVoter).length < MEMBERS_MAX ? 'voter' : 'learner'
    return [...others, { ...(entry ?? fresh), role: role ?? usual }]
  })
}

/**
 * The entries that none of these nodes has. A silent node may have any: it does not tell its member ID, and a
 * dead primary has no shard.
 */
function vacancies(shard: ClusterShard, nodes: readonly ClusterNode[]): Members {
  const members = shard.record?.members ?? []
  if (nodes.some(({ answer }) => answer instanceof Mistake)) return []
  const taken = shard.servers.flatMap(node => (nodes.includes(node) ? [entryFor(members, node)] : []))
  return members.filter(entry => !taken.includes(entry) && !nodes.some(node => hasId(node, entry)))
}

function without(entries: Members): Edit {
  return present => present.filter(entry => !entryOf(entries, entry))
}

/** Drops the entries that `goneIn` finds in each shard. */
async function dropping(
  op: Operation,
  shards: readonly ClusterShard[],
  goneIn: (shard: ClusterShard) => Members,
): Promise<Step[]> {
  const steps: Step[] = []
  for (const shard of shards.filter(each => !lacksRecord(each) && goneIn(each).length > 0)) {
    const gone = goneIn(shard)
    const what = `Take ${gone.map(addressText).join(', ')} off the member record.`
    steps.push(await rehearsed(op, what, op => changeShard(op, shard, without(gone))))
  }
  return steps
}

/** For the nodes that leave or have left these shards. That moves a primary to a voter that stays. */
export function unlisting(
  op: Operation,
  shards: readonly ClusterShard[],
  staying: readonly ClusterNode[],
): Promise<Step[]> {
  return dropping(op, shards, shard => vacancies(shard, staying))
}

/**
 * Before a node joins that shard: no other lists it, or an earlier node at its address. An unlisted node of
 * such a shard takes that one's place, or the shard would be a voter short.
 */
export async function unlistingElsewhere(
  op: Operation,
  { shards, nodes }: Cluster,
  node: ClusterNode,
  home: ClusterShard,
): Promise<Step[]> {
  const others = shards.filter(shard => shard !== home && shard.primary.id !== node.id && takesChanges(shard))
  const goneIn = (shard: ClusterShard): Members => {
    const entry = entryFor(shard.record!.members, node)
    return entry && (hasId(node, entry) || vacancies(shard, nodes).includes(entry)) ? [entry] : []
  }
  const succession = others.flatMap(shard => {
    const [entry] = goneIn(shard)
    const heir = shard.replicas.find(each => isHeard(each) && !entryFor(shard.record!.members, each))
    if (entry === undefined || heir === undefined || hasId(node, entry)) return []
    const what = `Put ${heir.where} on the member record, in place of ${addressText(entry)}.`
    return { what, take: () => list(inside(op), shard, heir, entry.role) }
  })
  return [...succession, ...(await dropping(op, others, goneIn))]
}

/** For `fix`: a primary is a voter, and an unlisted node takes the place of one that has left the cluster. */
export async function mendRecords(op: Operation): Promise<void> {
  const cluster = await op.cluster()
  for (const shard of cluster.shards.filter(takesChanges)) {
    const { members } = shard.record!
    if (!isVoter(entryFor(members, shard.primary))) await list(op, shard, shard.primary, 'voter')
    const vacant = vacancies(shard, cluster.nodes).toSorted((a, b) => Number(isVoter(b)) - Number(isVoter(a)))
    for (const node of shard.replicas.filter(isHeard)) {
      if (members.some(entry => hasId(node, entry))) continue
      const own = entryFor(members, node) ?? entryOf(members, await entryAt(op, node))
      const entry = own ?? vacant.shift()
      if (entry === undefined || node.isOutdated) continue
      await list(op, shard, node, entry.role)
      if (own === undefined) await changeShard(op, shard, without([entry]))
    }
  }
}
