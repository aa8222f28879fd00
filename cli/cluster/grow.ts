/** Makes a cluster of blank nodes, and adds nodes to one. */
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { isLoopback } from '../../shared/client/local.ts'
import { Mistake } from '../mistake.ts'
import { type Address, addressText } from '../tools/connect/address.ts'
import { keyCount, parseRows } from '../tools/connect/fields.ts'
import { attempt } from '../tools/failure.ts'
import { count } from '../tools/output.ts'
import type { LiveCluster, Pending } from './live-cluster.ts'
import { evenSlots } from './plan.ts'
import { deploymentOf, list, type Role, recordShard, unlistElsewhere } from './records.ts'
import { lackOfLeader, refuseForeignReplica, refuseMixedModes, refuseSmallShard } from './sync-sets.ts'
import {
  type Answer,
  type ClusterView,
  dissentersOnMembers,
  dissentersOnSlots,
  heardFrom,
  type NodeView,
  ownLine,
  shardOf,
  shardWith,
  slotsOf,
  slotsText,
} from './view.ts'

/** A node that the user has named, with an IP address at which the others can meet it. */
interface Named extends NodeView {
  readonly answer: Answer
  readonly ip: string
}

/**
 * Divides the slots evenly among the first nodes of `shards`, and makes the others their replicas. If the
 * nodes are such a cluster already, its slots and primaries stay as they are.
 * @param cluster its target has some of these addresses
 */
export async function create(cluster: LiveCluster, shards: readonly (readonly Address[])[]): Promise<void> {
  const nodes = await questionAll(cluster, shards.flat())
  const rest = [...nodes]
  const groups = shards.map(({ length }) => rest.splice(0, length))
  for (const node of nodes) refuseStranger(node, nodes)
  const deployment = deploymentOf(nodes)
  const [local, remote] = [true, false].map(wanted => nodes.find(({ ip }) => isLoopback(ip) === wanted))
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
    if (node.line.slots.length === 0) await refuseSmallShard(cluster, node, groups[shard]!.length)
  }
  for (const [at, node] of nodes.entries()) {
    // Equal epochs would be told apart too, but one by one.
    const isBlank = node.answer.lines.length === 1 && node.line.configEpoch === 0n
    if (isBlank) await cluster.ask(node, 'CLUSTER', 'SET-CONFIG-EPOCH', at + 1)
  }
  for (const [shard, node] of primaries.entries()) {
    if (node.line.slots.length > 0) continue
    cluster.tell(`${node.where} gets the slots ${slotsText(planned[shard]!)}.`)
    await cluster.ask(node, 'CLUSTER', 'ADDSLOTS', ...planned[shard]!)
  }
  await Promise.all(nodes.map((node, at) => meet(cluster, node, nodes.slice(0, at))))
  await Promise.all(
    groups.flatMap((group, shard) => group.map(node => follow(cluster, node, primaries[shard]!))),
  )
  if (deployment !== undefined) await record(cluster, nodes, primaries)
  await untilJoined(cluster, nodes, true)
}

/**
 * Adds a primary without slots and its replicas, and returns the primary's ID. It is the first node, unless
 * they are a shard already.
 */
export async function addShard(cluster: LiveCluster, addresses: readonly Address[]): Promise<string> {
  const view = await cluster.readServing()
  const nodes = await questionAll(cluster, addresses)
  const deployment = deploymentOf([...view.nodes, ...nodes])
  const isLeading = ({ id }: Named) => nodes.some(({ line }) => line.primary === id)
  const primary = nodes.find(node => node.line.slots.length > 0) ?? nodes.find(isLeading) ?? nodes[0]!
  for (const node of nodes) {
    refuseOutsider(node, view, nodes)
    const shard = shardOf(view, node.id)
    if (shard === undefined || shard.primary.id === primary.id) continue
    if (shard.primary.id === node.id && shard.slots.length === 0) continue
    throw new Mistake(`${node.where} belongs to the shard of ${shard.primary.where}; remove it first.`)
  }
  const isNew = primary.line.slots.length === 0
  // An earlier run has given it slots only after all its nodes had joined.
  if (!isNew && nodes.some(({ id }) => shardOf(view, id)?.primary.id !== primary.id)) {
    const remedy = `name only empty nodes, or use "holdfast cluster add-replica <node> --of ${primary.where}"`
    throw new Mistake(`${primary.where} is the primary of a shard already; ${remedy}.`)
  }
  const model =
    view.shards.find(shard => heardFrom(shard.primary) !== null)?.primary ?? view.shards[0]!.primary
  if (isNew) {
    if (model.answer instanceof Mistake) throw model.answer
    refuseMixedModes([model, ...nodes])
    await refuseSmallShard(cluster, primary, nodes.length)
  }
  await join(cluster, view, nodes)
  await Promise.all(nodes.map(node => follow(cluster, node, primary)))
  if (deployment !== undefined) await record(cluster, nodes, [primary])
  await untilJoined(cluster, nodes, true)
  // With quorum writes it takes none before it has its replicas.
  if (isNew) await copyFunctions(cluster, model, primary)
  return primary.id
}

async function record(
  cluster: LiveCluster,
  nodes: readonly Named[],
  primaries: readonly Named[],
): Promise<void> {
  await untilJoined(cluster, nodes, false)
  for (const { id } of primaries) await recordShard(cluster, id)
}

/**
 * Makes a blank node, a primary without slots or a replica of another shard a replica.
 * @param memberId any node of the shard
 */
export async function addReplica(
  cluster: LiveCluster,
  address: Address,
  memberId: string,
  role?: Role,
): Promise<void> {
  const { view, node, primary } = await checkReplica(cluster, address, memberId)
  await unlistElsewhere(cluster, view, node, shardWith(view, primary.id))
  await join(cluster, view, [node])
  await follow(cluster, node, primary)
  await untilJoined(cluster, [node], false)
  if (deploymentOf(view.nodes) !== undefined) await list(cluster, node.id, role)
}

/** @throws Mistake if `addReplica` would refuse that node */
export async function checkReplica(
  cluster: LiveCluster,
  address: Address,
  memberId: string,
): Promise<{ view: ClusterView; node: Named; primary: NodeView }> {
  const view = await cluster.readServing()
  const [node] = (await questionAll(cluster, [address])) as [Named]
  const { primary } = shardWith(view, memberId)
  refuseOutsider(node, view, [node])
  refuseForeignReplica(node, primary)
  const own = view.shards.find(shard => shard.primary.id === node.id && shard.primary !== primary)
  if (own !== undefined && own.slots.length + own.replicas.length > 0) {
    throw new Mistake(`${node.where} is the primary of another shard; remove it first.`)
  }
  return { view, node, primary }
}

/**
 * Makes blank nodes a shard without slots, or replicas of `primary`, also while the cluster is down. Returns
 * the ID of their primary.
 */
export async function enlist(
  cluster: LiveCluster,
  addresses: readonly Address[],
  primary?: NodeView,
): Promise<string> {
  const view = await cluster.read()
  const nodes = await questionAll(cluster, addresses)
  for (const node of nodes) refuseOutsider(node, view, nodes)
  const first = primary ?? nodes.find(({ id }) => nodes.some(({ line }) => line.primary === id)) ?? nodes[0]!
  await join(cluster, view, nodes)
  await Promise.all(nodes.map(node => follow(cluster, node, first)))
  await cluster.untilView(now => {
    const stray = nodes.find(({ id }) => shardOf(now, id)?.primary.id !== first.id)
    const [dissenter] = dissentersOnMembers(now)
    if (stray !== undefined) return unmet(stray, first)
    return dissenter === undefined ? null : { lacks: `${dissenter.where} does not see all nodes as they are` }
  })
  return first.id
}

async function questionAll(cluster: LiveCluster, addresses: readonly Address[]): Promise<Named[]> {
  const nodes = await Promise.all(
    addresses.map(async (address): Promise<Named> => {
      const where = addressText(address)
      if ('path' in address) throw new Mistake(`${where} is a unix socket; name a new node as host:port.`)
      const answer = await cluster.question(address)
      const line = ownLine(answer)
      if (line === undefined) throw new Mistake(`${where} is loading its data.`)
      return { id: line.id, address, where, line, answer, ip: (await cluster.session(address)).remoteIp }
    }),
  )
  for (const node of nodes) {
    const twin = nodes.find(({ id }) => id === node.id)!
    if (twin !== node) throw new Mistake(`${twin.where} and ${node.where} are the same node, ${node.id}.`)
  }
  return nodes
}

function refuseStranger({ where, answer }: Named, known: readonly NodeView[]): void {
  const other = answer.lines.find(line => !known.some(({ id }) => id === line.id))
  if (other === undefined) return
  const otherWhere =
    other.ip === '' ? `the node ${other.id}` : addressText({ host: other.ip, port: other.tcpPort })
  throw new Mistake(`${where} is in a cluster with ${otherWhere}; CLUSTER RESET takes a node out of one.`)
}

function refuseKeys({ where, line, answer }: Named): void {
  const keys = keyCount(answer.info)
  if (keys === 0 || line.primary !== null) return
  throw new Mistake(`${where} has ${count(keys, 'key')}; a new node must be empty.`)
}

/** Another order of the nodes, or other zones, would give a replica to another shard. */
function refuseRegrouping({ where, line, answer }: Named, group: readonly Named[]): void {
  if (line.primary === null || keyCount(answer.info) === 0 || group.some(({ id }) => id === line.primary))
    return
  const remedy = `"holdfast cluster add-replica ${where} ${where} --of <primary>" moves it`
  throw new Mistake(`${where} is a replica with data already; ${remedy}.`)
}

/**
 * No node may be of another deployment. One that is no member yet must be blank, or know only the members and
 * its companions.
 */
function refuseOutsider(node: Named, view: ClusterView, companions: readonly Named[]): void {
  deploymentOf([...view.nodes, ...companions])
  if (view.nodes.some(({ id }) => id === node.id)) return
  refuseStranger(node, [...view.nodes, ...companions])
  refuseKeys(node)
  if (node.line.slots.length > 0) throw new Mistake(`${node.where} has slots, so it is a cluster of its own.`)
}

/** As source code, because not every maker reads the others' FUNCTION DUMP. */
export async function copyFunctions(cluster: LiveCluster, from: NodeView, to: NodeView): Promise<void> {
  const reply = await attempt(cluster.ask(from, 'FUNCTION', 'LIST', 'WITHCODE'))
  if (reply instanceof Mistake && !/unknown command/.test(reply.message)) throw reply
  for (const { library_code = '' } of parseRows(reply)) {
    await cluster.ask(to, 'FUNCTION', 'LOAD', 'REPLACE', library_code)
  }
}

async function join(cluster: LiveCluster, view: ClusterView, nodes: readonly Named[]): Promise<void> {
  const members = await Promise.all(
    view.nodes.filter(heardFrom).map(async node => {
      // A node that has never met another does not know its address.
      const ip = node.line.ip || (await cluster.session(node.address)).remoteIp
      return { ...node, ip }
    }),
  )
  await Promise.all(nodes.map((node, at) => meet(cluster, node, [...members, ...nodes.slice(0, at)])))
}

/** Gossip would introduce them too, but takes seconds. */
async function meet(
  cluster: LiveCluster,
  node: Named,
  others: readonly (NodeView & { readonly ip: string })[],
): Promise<void> {
  for (const other of others) {
    // One that was killed in an earlier meeting may have forgotten it.
    const knows = (one: NodeView, id: string) => heardFrom(one)?.lines.some(line => line.id === id)
    if (knows(node, other.id) && knows(other, node.id)) continue
    // A node with a password lets one that cannot prove it on the bus join only by its own invitation.
    const isInvited = checksBus(other) && !checksBus(node)
    if (isInvited && isLoopback(node.ip) && !isLoopback(other.ip)) throw unreachable(other, node)
    const [host, { ip, line }] = isInvited ? [other, node] : [node, other]
    await cluster.ask(host, 'CLUSTER', 'MEET', ip, line.tcpPort, line.busPort)
  }
}

function checksBus(node: NodeView): boolean {
  return heardFrom(node)?.clusterInfo.cluster_bus_auth === '1'
}

function unreachable(remote: NodeView, local: NodeView): Mistake {
  return new Mistake(`${remote.where} cannot reach ${local.where}: name every node as the others reach it.`)
}

async function follow(cluster: LiveCluster, node: Named, primary: NodeView): Promise<void> {
  if (node.id === primary.id || node.line.primary === primary.id) return
  await cluster.until(async () => {
    const { lines } = await cluster.question(node.address)
    return lines.some(({ id }) => id === primary.id) ? null : unmet(node, primary)
  })
  cluster.tell(`${node.where} becomes a replica of ${primary.where}.`)
  await cluster.ask(node, 'CLUSTER', 'REPLICATE', primary.id)
}

function unmet(node: NodeView, other: NodeView): Pending {
  const shared = 'the password, tls-cluster and cluster-secret'
  const needs = `the bus port ${other.line.busPort} must be open, and ${shared} the same`
  return { lacks: `${node.where} has not met ${other.where}; ${needs}` }
}

/**
 * Waits until all that answer know these nodes in their roles, and the replicas among them have the data.
 * @param areShards whether they are whole shards, which must take writes then
 */
async function untilJoined(
  cluster: LiveCluster,
  joining: readonly Named[],
  areShards: boolean,
): Promise<void> {
  await cluster.untilView(view => {
    for (const named of joining) {
      const node = view.nodes.find(({ id }) => id === named.id)
      if (node === undefined) return unmet(named, view.nodes[0]!)
      if (node.answer instanceof Mistake) return { lacks: node.answer.message }
      const { info, clusterInfo } = node.answer
      const primary = heardFrom(shardOf(view, node.id)?.primary ?? node)?.info ?? {}
      if (info.loading === '1' || (info.role !== 'master' && info.master_link_status !== 'up')) {
        const signs = [info.loading, info.master_sync_in_progress, primary.rdb_bgsave_in_progress]
        return { lacks: `${node.where} has no link to its primary; see its log`, isBusy: signs.includes('1') }
      }
      const unled = areShards && info.role === 'master' ? lackOfLeader(node) : null
      if (unled !== null) return unled
      if (clusterInfo.cluster_state !== 'ok') return { lacks: `${node.where} says that the cluster is down` }
    }
    const [dissenter] = [...dissentersOnMembers(view), ...dissentersOnSlots(view)]
    return dissenter === undefined ? null : { lacks: `${dissenter.where} does not see all nodes as they are` }
  })
}
