/** The subcommands of `holdfast cluster` that change one: their arguments, and what they print. */

import { isAdvisory } from '../../../shared/health/verdict.ts'
import { readTarget } from '../../core/connect/target.ts'
import { type Cluster, type ClusterNode, type ClusterShard, isSyncing } from '../../core/deployment/model.ts'
import { attempt, exitCodes } from '../../core/errors/failure.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { type Address, addressText, parseAddress, SERVER_PORT } from '../../core/io/address.ts'
import { nowMs, ports, sleep } from '../../core/io/ports.ts'
import { runJob } from '../../core/operation/command.ts'
import type { JobFlags } from '../../core/operation/flags.ts'
import type { Waivers } from '../../core/operation/handover.ts'
import { type Operation, operate } from '../../core/operation/operation.ts'
import { releaseInAim } from '../../core/output/hints.ts'
import { count, print, warn } from '../../core/output/output.ts'
import { Progress } from '../../core/output/progress.ts'
import { failOver } from './failover.ts'
import { addReplica, addShard, create } from './grow.ts'
import { locationsOf } from './hosts.ts'
import { nodeAt, servingCluster } from './job.ts'
import { findNode, hasSlots, idsOf, isBlank, isHeard, shardOf } from './nodes.ts'
import { placeNodes, placeReplica, planBalance } from './plan.ts'
import { clusterProblems } from './problems.ts'
import { switchClusterMode } from './quorum-writes.ts'
import { recover } from './recover.ts'
import { clusterReport, describeCluster } from './report.ts'
import { type Moving, moveText, planOf, resharding } from './reshard.ts'
import { removeNodes } from './shrink.ts'
import { describeSizes, measureSlots, plannerByMemory } from './slot-sizes.ts'
import { isStopped, seedOf, UNASSIGNED } from './stops.ts'

interface Flags extends JobFlags, Moving, Waivers {
  readonly replicas: number
  readonly of?: string
  readonly by?: 'slots' | 'memory'
  readonly weight?: [node: string, weight: number][]
  /** The shards for `fix`. For `failover` it only counts whether it is given. */
  readonly acceptLoss?: string
}

/** Each pair of nodes is introduced and has two links. */
const NODES_MAX = 1000
const SETTLING = { pollMs: 250, quietMs: 10_000 }

/**
 * Tells the steps on stderr, and then prints the cluster as it has become. A dry run prints its plan.
 * @param surveyIn for a job that has taken the last survey itself
 */
function change<T>(
  verb: string,
  argument: string,
  flags: Flags,
  job: (op: Operation) => Promise<T>,
  surveyIn?: (result: T) => Cluster | undefined,
): Promise<T> {
  let bar: Progress | undefined
  const endBar = (): void => {
    bar?.stop()
    bar = undefined
  }
  const tell = (line: string): void => {
    endBar()
    warn(line)
  }
  const progress = (done: number, total: number): void => {
    bar ??= new Progress('Moving', total, slots => count(slots, 'slot'))
    bar.advance(done)
  }
  return runJob(`cluster ${verb}`, readTarget(argument, flags, 'server'), flags, async op => {
    if (flags.quiet || op.dryRun) return job(op)
    const result = await job(op.within({ tell, progress })).finally(endBar)
    const cluster = surveyIn?.(result) ?? (await op.cluster())
    if (/^(create|add-)/.test(verb)) warnOfZones(cluster)
    print(...describeCluster(clusterReport(cluster, clusterProblems(cluster))))
    return result
  })
}

function addressesOf(nodes: readonly string[]): Address[] {
  if (nodes.length > NODES_MAX) throw new Mistake(`At most ${NODES_MAX} nodes can be named.`)
  if (nodes.some(node => node.includes('://'))) {
    throw new Mistake('Name a new node as host:port; the password and TLS have flags (see --help).')
  }
  return nodes.flatMap(list => list.split(',')).map(node => parseAddress(node, SERVER_PORT))
}

/** Also by another name for its address, such as `localhost`. Null for a blank node outside the cluster. */
async function resolve(op: Operation, cluster: Cluster, name: string): Promise<ClusterNode | null> {
  const known = findNode(cluster, name)
  if (known !== undefined) return known
  const unknown = (shown: string): Mistake =>
    new Mistake(`The cluster has no node ${shown}; "holdfast cluster check" lists its nodes.`)
  if (/^[0-9a-f]{6,40}$/.test(name)) throw unknown(name)
  const address = addressesOf([name])[0]!
  const there = await attempt(nodeAt(op, address))
  const node =
    (there instanceof Mistake ? undefined : findNode(cluster, there.id)) ??
    (await silentNodeAt(cluster, address))
  if (node !== undefined) return node
  if (there instanceof Mistake || !isBlank(there)) throw unknown(addressText(address))
  return null
}

/** A dead node cannot say who it is, and the cluster may know only its IP address. */
async function silentNodeAt(cluster: Cluster, address: Address): Promise<ClusterNode | undefined> {
  if ('path' in address) return undefined
  const silent = { ...cluster, nodes: cluster.nodes.filter(({ answer }) => answer instanceof Mistake) }
  if (silent.nodes.length === 0) return undefined
  const ips = await ports().addressesOf(address.host, Infinity)
  return [address.host, ...ips]
    .map(host => findNode(silent, addressText({ host, port: address.port })))
    .find(Boolean)
}

async function resolveShard(op: Operation, cluster: Cluster, name: string): Promise<ClusterShard> {
  const node = await resolve(op, cluster, name)
  const shard = node === null ? undefined : shardOf(cluster, node.id)
  if (shard === undefined) throw new Mistake(`${name} is in no shard of the cluster.`)
  return shard
}

/** Names the shards that have all their nodes in one zone, though the cluster has several. */
function warnOfZones({ nodes, shards }: Cluster): void {
  const zonesOf = (some: readonly ClusterNode[]) => [...new Set(locationsOf(some).map(({ zone }) => zone))]
  if (zonesOf(nodes).filter(Boolean).length < 2) return
  for (const shard of shards.filter(each => each.replicas.length > 0 && each.servers.every(isHeard))) {
    const [zone, ...others] = zonesOf(shard.servers)
    if (!zone || others.length > 0) continue
    warn(`All nodes of the shard of ${shard.primary.where} are in the zone ${zone}, and fail with it.`)
  }
}

export function createCluster(nodes: string[], flags: Flags): Promise<void> {
  const addresses = addressesOf(nodes)
  if (addresses.length % (1 + flags.replicas) !== 0) {
    const shard = `a primary and ${count(flags.replicas, 'replica')}`
    throw new Mistake(
      `${count(addresses.length, 'node')} cannot be divided into shards of ${shard}; see --replicas.`,
    )
  }
  return change('create', addressText(addresses[0]!), flags, async op => {
    const found = await Promise.all(addresses.map(address => nodeAt(op, address)))
    const locations = locationsOf(found).map((location, at) => ({ ...location, address: addresses[at]! }))
    const shards = placeNodes(locations, flags.replicas).map(shard => shard.map(({ address }) => address))
    await create(op, shards)
  })
}

export async function growByShard(argument: string, nodes: string[], flags: Flags): Promise<void> {
  await change('add-shard', argument, flags, op => addShard(op, addressesOf(nodes), flags))
}

export function growByReplica(argument: string, node: string, flags: Flags): Promise<void> {
  const [address, ...more] = addressesOf([node]) as [Address]
  if (more.length > 0) throw new Mistake('Add one replica at a time.')
  return change('add-replica', argument, flags, async op => {
    const cluster = await servingCluster(op)
    const newcomer = await nodeAt(op, address)
    const own = shardOf(cluster, newcomer.id)
    const serving = cluster.shards.filter(hasSlots)
    const choices = serving.map(shard => ({ shard, locations: locationsOf(shard.servers) }))
    // An earlier run may have chosen already.
    const usual =
      serving.find(shard => shard === own) ?? placeReplica(locationsOf([newcomer])[0]!, choices).shard
    const shard = flags.of === undefined ? usual : await resolveShard(op, cluster, flags.of)
    await addReplica(op, address, shard.primary.id)
  })
}

export function removeShard(argument: string, name: string, flags: Flags): Promise<void> {
  return change('remove-shard', argument, flags, async op => {
    const cluster = await servingCluster(op)
    const node = await resolve(op, cluster, name)
    if (node === null) return op.tell(`${name} is not in the cluster.`)
    // It may have become a replica when it lost its last slot, of a shard that is meant to stay.
    const shard = cluster.shards.find(({ primary }) => primary === node)
    if (shard === undefined) {
      const of = shardOf(cluster, node.id)?.primary.where ?? 'an unknown primary'
      const remedy = `name a primary, or run "holdfast cluster remove-node ${seedOf(cluster)} ${node.id}"`
      throw new Mistake(`${node.where} is a replica of ${of}; ${remedy}.`)
    }
    // An earlier run has reset these, so they no longer say whose replicas they were.
    const reset = cluster.nodes.filter(isBlank)
    await removeNodes(op, idsOf([...shard.servers, ...reset]), flags)
  })
}

export function removeNamed(argument: string, names: string[], flags: Flags): Promise<void> {
  return change('remove-node', argument, flags, async op => {
    const cluster = await servingCluster(op)
    const ids: string[] = []
    for (const name of names.flatMap(list => list.split(','))) {
      const node = await resolve(op, cluster, name)
      if (node === null) op.tell(`${name} is not in the cluster.`)
      else ids.push(node.id)
    }
    await removeNodes(op, ids, flags)
  })
}

export function rebalanceCluster(argument: string, flags: Flags): Promise<void> {
  const job = async (op: Operation): Promise<void> => {
    if (flags.by === 'memory' && !op.dryRun && releaseInAim() !== null) {
      throw new Mistake(
        "Nothing was changed, because the chart's manager evens out the slots, and would undo this.",
      )
    }
    const cluster = await servingCluster(op)
    const weights = new Map<string, number>()
    for (const [name, weight] of flags.weight ?? []) {
      const node = await resolve(op, cluster, name)
      const { primary } = await resolveShard(op, cluster, name)
      if (node !== primary) throw new Mistake(`${name} is a replica of ${primary.where}; name a primary.`)
      if (weights.has(primary.id)) throw new Mistake(`${primary.where} has two weights.`)
      weights.set(primary.id, weight)
    }
    const sizes = flags.by === 'memory' ? await measureSlots(op, cluster) : undefined
    const planner = sizes ? plannerByMemory(cluster, weights, sizes) : planBalance
    const moves = planOf(cluster, weights, planner)
    for (const line of sizes ? describeSizes(cluster, moves, sizes) : []) op.tell(line)
    for (const move of moves) op.tell(moveText(cluster, move))
    if (moves.length === 0) op.tell('No slot has to move.')
    const step = await resharding(op, cluster, weights, planner, { ...flags, sizes })
    await op.within({ tell: undefined }).perform([step])
  }
  // Its dry run prints only the moves, one in each line.
  if (flags.dryRun) return operate(readTarget(argument, flags, 'server'), { dryRun: true, tell: print }, job)
  return change('rebalance', argument, flags, job)
}

export function promote(argument: string, flags: Flags): Promise<void> {
  return change('failover', argument, flags, async op => {
    const [address, ...more] = op.target.addresses as [Address]
    if (more.length > 0) throw new Mistake('Name one replica.')
    const cluster = await servingCluster(op)
    const id = await op.ask<string>({ address }, 'CLUSTER', 'MYID')
    const shard = shardOf(cluster, id)
    if (!flags.acceptLoss) return void (await failOver(op, id, flags))
    if (shard !== undefined && !isStopped(cluster, shard)) {
      throw new Mistake(
        `${shard.primary.where} serves, and there is no loss to accept, so nothing was changed.`,
      )
    }
    await recover(op, [id])
  })
}

export async function quorumWrites(mode: string, argument: string, flags: Flags): Promise<number> {
  const isSaved = await change('quorum-writes', argument, flags, op => switchClusterMode(op, mode))
  return isSaved ? exitCodes.ok : exitCodes.problems
}

/** Its exit code says whether the report at its end has problems. */
export async function fix(argument: string, flags: Flags): Promise<number> {
  const job = async (op: Operation): Promise<Cluster | undefined> => {
    const cluster = await servingCluster(op)
    const accepted: string[] = []
    for (const name of flags.acceptLoss?.split(',') ?? []) {
      accepted.push(name === UNASSIGNED ? name : (await resolveShard(op, cluster, name)).primary.id)
    }
    await recover(op, accepted)
    return op.dryRun ? undefined : whenSettled(op)
  }
  const left = await change('fix', argument, flags, job, cluster => cluster)
  return left === undefined || isFixed(left) ? exitCodes.ok : exitCodes.problems
}

/** What only warns of trouble to come, as a placement does, is nothing that `fix` could mend. */
function isFixed(cluster: Cluster): boolean {
  return clusterProblems(cluster).every(isAdvisory)
}

/** Gives the problems that pass by themselves some time, and a replica's sync all that `--wait` allows. */
async function whenSettled(op: Operation): Promise<Cluster> {
  const deadline = nowMs() + (op.options.waitMs ?? 0)
  for (let busyAt = nowMs(); ; await sleep(SETTLING.pollMs)) {
    const cluster = await op.cluster()
    if (cluster.nodes.some(isSyncing)) busyAt = nowMs()
    const isLate = nowMs() >= Math.min(deadline, busyAt + SETTLING.quietMs)
    if (isLate || isFixed(cluster)) return cluster
  }
}
