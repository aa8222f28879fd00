/** Makes a cluster of blank nodes, and adds nodes to one. */

import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { isLoopback } from '../../../shared/client/local.ts'
import { clusterOf } from '../../core/deployment/cluster.ts'
import { answers, type Cluster, type ClusterNode, isSyncing } from '../../core/deployment/model.ts'
import { question } from '../../core/deployment/question.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { type Address, addressText } from '../../core/io/address.ts'
import type { Operation, Step } from '../../core/operation/operation.ts'
import { count } from '../../core/output/output.ts'
import { refuseLockedOut } from '../members/checks.ts'
import { mindEquipment } from './equipment.ts'
import { busyIf, inside, nodeAt, servingCluster, untilCluster, untilNone } from './job.ts'
import { copyFunctions } from './libraries.ts'
import {
  dissentersOnMembers,
  findNode,
  infoOf,
  isHeard,
  isLinked,
  knows,
  lackOfAgreement,
  lackOfService,
  nodesText,
  shardOf,
  shardWith,
  slotsOf,
  slotsText,
} from './nodes.ts'
import { evenSlots, planBalance } from './plan.ts'
import { raisingMode } from './quorum-writes.ts'
import { deploymentOf, list, type Role, recordShard, unlistingElsewhere } from './records.ts'
import { type Moving, resharding } from './reshard.ts'
import {
  hasQuorumWrites,
  lackOfLeader,
  refuseForeignReplica,
  refuseMixedModes,
  refuseSmallShard,
} from './sync-sets.ts'

/**
 * Divides the slots evenly among the first nodes of `shards`, and makes the others their replicas. If the
 * nodes are such a cluster already, its slots and primaries stay as they are.
 * @param op its target has some of these addresses
 */
export async function create(op: Operation, shards: readonly (readonly Address[])[]): Promise<void> {
  const nodes = await questionAll(op, shards.flat())
  const rest = [...nodes]
  const groups = shards.map(({ length }) => rest.splice(0, length))
  for (const node of nodes) refuseStranger(node, nodes)
  deploymentOf(nodes)
  const [local, remote] = [true, false].map(wanted => nodes.find(({ ip }) => isLoopback(ip!) === wanted))
  if (local !== undefined && remote !== undefined) throw unreachable(remote, local)
  const primaries = groups.map(group => group.find(({ line }) => line.slots.length > 0) ?? group[0]!)
  const planned = evenSlots(groups.length)
  const taken = nodes.flatMap(({ line }) => slotsOf(line))
  const isDivided =
    taken.length === SLOT_COUNT &&
    new Set(taken).size === SLOT_COUNT &&
    primaries.every(({ line }) => line.slots.length > 0)
  for (const node of nodes) {
    const own = slotsOf(node.line)
    const shard = primaries.indexOf(node)
    if (own.length === 0) refuseKeys(node)
    else if (shard < 0 || !(isDivided || String(own) === String(planned[shard]))) {
      const remedy = `"holdfast cluster add-shard ${node.where} <nodes>" extends its cluster`
      throw new Mistake(`${node.where} has the slots ${slotsText(own)} already; ${remedy}.`)
    }
  }
  for (const group of groups) for (const node of group) refuseRegrouping(node, group)
  if (!isDivided) refuseMixedModes(nodes)
  for (const [shard, node] of primaries.entries()) {
    if (node.line.slots.length === 0) refuseSmallShard(node, groups[shard]!.length)
  }
  const dealing = primaries.flatMap((node, shard): Step[] => {
    const take = (): Promise<void> => op.ask(node, 'CLUSTER', 'ADDSLOTS', ...planned[shard]!)
    return node.line.slots.length > 0
      ? []
      : [{ what: `Give ${node.where} the slots ${slotsText(planned[shard]!)}.`, take }]
  })
  // Equal epochs would be told apart too, but one by one.
  const unnumbered = nodes.filter(({ table, line }) => table!.lines.length === 1 && line.configEpoch === 0n)
  for (const node of op.dryRun ? [] : unnumbered)
    await op.ask(node, 'CLUSTER', 'SET-CONFIG-EPOCH', nodes.indexOf(node) + 1)
  await op.perform([
    ...dealing,
    ...meeting(op, [], nodes),
    ...groups.flatMap((group, shard) => following(op, [], group, primaries[shard]!)),
    founding(op, nodes, primaries),
  ])
}

/**
 * Adds a primary without slots and its replicas, and returns the primary's ID. It is the first node, unless
 * they are a shard already.
 * @param share if it is to get its share of the slots, too
 */
export async function addShard(
  op: Operation,
  addresses: readonly Address[],
  share?: Moving,
): Promise<string> {
  const cluster = await servingCluster(op)
  const nodes = await questionAll(op, addresses)
  const primary = primaryAmong(nodes)
  for (const node of nodes) {
    refuseOutsider(node, cluster, nodes)
    const shard = shardOf(cluster, node.id)
    if (shard === undefined || shard.primary.id === primary.id) continue
    if (shard.primary.id === node.id && shard.slots.length === 0) continue
    throw new Mistake(`${node.where} belongs to the shard of ${shard.primary.where}; remove it first.`)
  }
  const isNew = primary.line.slots.length === 0
  // An earlier run has given it slots only after all its nodes had joined.
  if (!isNew && nodes.some(({ id }) => shardOf(cluster, id)?.primary.id !== primary.id)) {
    const remedy = `use "holdfast cluster add-replica ${primary.where} <node> --of ${primary.where}"`
    throw new Mistake(
      `${primary.where} is the primary of a shard already; name only empty nodes, or ${remedy}.`,
    )
  }
  const model = cluster.shards.find(shard => isHeard(shard.primary))?.primary ?? cluster.shards[0]!.primary
  if (isNew) {
    if (model.answer instanceof Mistake) throw model.answer
    refuseMixedModes([model, ...nodes])
    refuseSmallShard(primary, nodes.length)
  }
  for (const node of nodes) await refuseLockedOut(op, node, primary)
  const steps = [
    ...meeting(op, cluster.nodes, nodes),
    ...following(op, cluster.nodes, nodes, primary),
    founding(op, nodes, [primary]),
    ...(isNew ? raisingMode(op, cluster, primary) : []),
  ]
  // With quorum writes it takes none before it has its replicas.
  if (isNew)
    steps.push({ what: 'Copy the function libraries.', take: () => copyFunctions(op, model, primary) })
  const grown = clusterOf([...cluster.nodes.filter(({ id }) => id !== primary.id), primary])
  if (share !== undefined)
    steps.push(await resharding(op, grown, new Map([[primary.id, 1]]), planBalance, share, nodes))
  await op.perform(steps)
  return primary.id
}

function primaryAmong(nodes: readonly ClusterNode[]): ClusterNode {
  const isFollowed = ({ id }: ClusterNode): boolean => nodes.some(({ line }) => line.primary === id)
  return nodes.find(({ line }) => line.slots.length > 0) ?? nodes.find(isFollowed) ?? nodes[0]!
}

function founding(op: Operation, nodes: readonly ClusterNode[], primaries: readonly ClusterNode[]): Step {
  const take = async (): Promise<void> => {
    // To a survey, primaries with slots that have not met yet are different clusters.
    for (const primary of primaries) await untilKnown(op, primary, primaries)
    const cluster = await untilJoined(op, nodes, false)
    if (deploymentOf(cluster.nodes) !== undefined || primaries.some(hasQuorumWrites))
      for (const { id } of primaries) await recordShard(inside(op), id)
    await untilJoined(op, nodes, true)
  }
  return { what: 'Wait until the replicas are in sync, and each new shard can take writes.', take }
}

/**
 * Makes a blank node, a primary without slots or a replica of another shard a replica.
 * @param memberId any node of the shard
 */
export async function addReplica(
  op: Operation,
  address: Address,
  memberId: string,
  role?: Role,
): Promise<void> {
  const cluster = await servingCluster(op)
  const [node] = (await questionAll(op, [address])) as [ClusterNode]
  const home = shardWith(cluster, memberId)
  const { primary } = home
  refuseOutsider(node, cluster, [node])
  refuseForeignReplica(node, primary)
  const own = cluster.shards.find(shard => shard.primary.id === node.id && shard.primary !== primary)
  if (own !== undefined && own.slots.length + own.replicas.length > 0) {
    throw new Mistake(`${node.where} is the primary of another shard; remove it first.`)
  }
  if (answers(primary)) await refuseLockedOut(op, node, primary)
  await mindEquipment(op, home.servers, [node])
  const take = async (): Promise<void> => {
    await untilJoined(op, [node], false)
    // If it is promoted by force before it has the record, it looks like a shard that needs none.
    const joined = await untilCluster(op, now => {
      const { servers = [], record = null } = shardOf(now, node.id) ?? {}
      const isAtHome = home.record === null ? servers.length > 0 : record !== null
      return isAtHome ? null : `${node.where} is not in the shard of ${primary.where}`
    })
    await list(inside(op), shardWith(joined, node.id), findNode(joined, node.id)!, role)
  }
  await op.perform([
    ...(await unlistingElsewhere(op, cluster, node, home)),
    ...meeting(op, cluster.nodes, [node]),
    ...following(op, cluster.nodes, [node], primary),
    { what: `Wait until ${node.where} has the data, and counts as a member.`, take },
  ])
}

/**
 * Makes blank nodes a shard without slots, or replicas of `primary`, also while the cluster is down. Returns
 * the ID of their primary.
 */
export async function enlist(
  op: Operation,
  addresses: readonly Address[],
  primary?: ClusterNode,
): Promise<string> {
  const cluster = await op.cluster()
  const nodes = await questionAll(op, addresses)
  for (const node of nodes) refuseOutsider(node, cluster, nodes)
  const first = primary ?? primaryAmong(nodes)
  await inside(op).perform([
    ...meeting(op, cluster.nodes, nodes),
    ...following(op, cluster.nodes, nodes, first),
  ])
  await untilCluster(op, now => {
    const stray = nodes.find(({ id }) => shardOf(now, id)?.primary.id !== first.id)
    const [dissenter] = dissentersOnMembers(now)
    if (stray !== undefined) return unmet(stray, first)
    return dissenter === undefined ? null : `${dissenter.where} does not see all nodes as they are`
  })
  return first.id
}

async function questionAll(op: Operation, addresses: readonly Address[]): Promise<ClusterNode[]> {
  const socket = addresses.find(address => 'path' in address)
  if (socket !== undefined)
    throw new Mistake(`${socket.path} is a unix socket; name a new node as host:port.`)
  const nodes = await Promise.all(addresses.map(address => nodeAt(op, address)))
  for (const node of nodes) {
    const twin = nodes.find(({ id }) => id === node.id)!
    if (twin !== node) throw new Mistake(`${twin.where} and ${node.where} are the same node, ${node.id}.`)
  }
  return nodes
}

function refuseStranger({ where, table }: ClusterNode, known: readonly ClusterNode[]): void {
  const other = table!.lines.find(line => !known.some(({ id }) => id === line.id))
  if (other === undefined) return
  const otherWhere =
    other.ip === '' ? `the node ${other.id}` : addressText({ host: other.ip, port: other.tcpPort })
  throw new Mistake(`${where} is in a cluster with ${otherWhere}; CLUSTER RESET takes a node out of one.`)
}

function refuseKeys({ where, line, info }: ClusterNode): void {
  const { keys } = info!
  if (keys === 0 || line.primary !== null) return
  throw new Mistake(`${where} has ${count(keys, 'key')}; a new node must be empty.`)
}

/** Another order of the nodes, or other zones, would give a replica to another shard. */
function refuseRegrouping({ where, line, info }: ClusterNode, group: readonly ClusterNode[]): void {
  if (line.primary === null || info!.keys === 0 || group.some(({ id }) => id === line.primary)) return
  const remedy = `"holdfast cluster add-replica ${where} ${where} --of <primary>" moves it`
  throw new Mistake(`${where} is a replica with data already; ${remedy}.`)
}

/**
 * No node may be of another deployment. One that is no member yet must be blank, or know only the members and
 * its companions.
 */
function refuseOutsider(node: ClusterNode, cluster: Cluster, companions: readonly ClusterNode[]): void {
  deploymentOf([...cluster.nodes, ...companions])
  if (cluster.nodes.some(({ id }) => id === node.id)) return
  refuseStranger(node, [...cluster.nodes, ...companions])
  refuseKeys(node)
  if (node.line.slots.length > 0) throw new Mistake(`${node.where} has slots, so it is a cluster of its own.`)
}

/** Gossip would introduce them too, but takes seconds. */
function meeting(op: Operation, members: readonly ClusterNode[], nodes: readonly ClusterNode[]): Step[] {
  // A node that has never met another does not know its address.
  const known = members.filter(isHeard).map(node => ({ ...node, ip: node.line.ip || node.ip }))
  const pairs = nodes.flatMap((node, at) =>
    [...known, ...nodes.slice(0, at)]
      // One that was killed in an earlier meeting may have forgotten it.
      .filter(other => !(knows(node, other.id) && knows(other, node.id)))
      .map(other => hostAndGuest(node, other)),
  )
  const take = (): Promise<unknown> => Promise.all(pairs.map(pair => meet(op, ...pair)))
  return pairs.length === 0 ? [] : [{ what: `Introduce ${nodesText(nodes)} to the cluster.`, take }]
}

/** A node with a password lets one that cannot prove it on the bus join only by its own invitation. */
function hostAndGuest(node: ClusterNode, other: ClusterNode): [ClusterNode, ClusterNode] {
  if (checksBus(node) || !checksBus(other)) return [node, other]
  if (isLoopback(node.ip!) && !isLoopback(other.ip!)) throw unreachable(other, node)
  return [other, node]
}

export function meet(op: Operation, host: ClusterNode, { ip, line }: ClusterNode): Promise<void> {
  return op.ask(host, 'CLUSTER', 'MEET', ip!, line.tcpPort, line.busPort)
}

function checksBus(node: ClusterNode): boolean {
  return node.table?.clusterInfo.checksBus === true
}

function unreachable(remote: ClusterNode, local: ClusterNode): Mistake {
  return new Mistake(`${remote.where} cannot reach ${local.where}: name every node as the others reach it.`)
}

function following(
  op: Operation,
  members: readonly ClusterNode[],
  nodes: readonly ClusterNode[],
  primary: ClusterNode,
): Step[] {
  const others = members.filter(member => isHeard(member) && !nodes.some(({ id }) => id === member.id))
  return nodes
    .filter(({ id, line }) => id !== primary.id && line.primary !== primary.id)
    .map(node => ({
      what: `Make ${node.where} a replica of ${primary.where}.`,
      take: async (): Promise<void> => {
        await untilKnown(op, node, [primary])
        if (others.length > 0) await untilAdmitted(op, node, others)
        await op.ask(node, 'CLUSTER', 'REPLICATE', primary.id)
      },
    }))
}

/**
 * Waits until one of the members knows a node. A restart ends a meeting that is half done, which would leave
 * a replica that counts in its sync set and is in no other node's table.
 */
function untilAdmitted(op: Operation, node: ClusterNode, members: readonly ClusterNode[]): Promise<void> {
  return untilNone(op, async () => {
    const asked = await Promise.all(members.map(member => question(op.connections, member)))
    return asked.some(member => knows(member, node.id)) ? null : unmet(members[0]!, node)
  })
}

/** Waits until a node knows these as primaries. It follows no other. */
function untilKnown(op: Operation, node: ClusterNode, primaries: readonly ClusterNode[]): Promise<void> {
  return untilNone(op, async () => {
    const { answer, table } = await question(op.connections, node)
    if (answer instanceof Mistake) throw answer
    for (const primary of primaries.filter(each => each !== node)) {
      const line = table?.lines.find(({ id }) => id === primary.id)
      if (line === undefined) return unmet(node, primary)
      if (line.primary !== null) return `${node.where} still takes ${primary.where} for a replica`
    }
    return null
  })
}

function unmet(node: ClusterNode, other: ClusterNode): string {
  const shared = 'the password, tls-cluster and cluster-secret'
  const needs = `the bus port ${other.line.busPort} must be open, and ${shared} the same`
  return `${node.where} has not met ${other.where}; ${needs}`
}

/**
 * Waits until all that answer know these nodes in their roles, and the replicas among them have the data.
 * @param areShards whether they are whole shards, which must take writes then
 */
function untilJoined(op: Operation, joining: readonly ClusterNode[], areShards: boolean): Promise<Cluster> {
  return untilCluster(op, cluster => {
    for (const named of joining) {
      const node = cluster.nodes.find(({ id }) => id === named.id)
      if (node === undefined) return unmet(named, cluster.nodes[0]!)
      if (node.answer instanceof Mistake) return node.answer.message
      const unled = areShards && node.info!.role === 'primary' ? lackOfLeader(node) : null
      const lack = lackOfData(op, node, shardOf(cluster, node.id)?.primary) ?? unled ?? lackOfService([node])
      if (lack !== null) return lack
    }
    return lackOfAgreement(cluster)
  })
}

/** Null for a primary that has loaded its data, and for a replica that has its primary's. */
export function lackOfData(op: Operation, node: ClusterNode, primary = node): string | null {
  if (infoOf(node).role === 'primary' || isLinked(node)) return null
  const isBusy = isSyncing(node) || infoOf(primary).files.isSaving
  return busyIf(op, isBusy, `${node.where} has no link to its primary; see its log`)
}
