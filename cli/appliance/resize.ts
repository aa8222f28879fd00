/*
 * `holdfast up --shards` with another number than the last. The nodes of both numbers run, and the jobs of
 * `holdfast cluster` move the slots while the proxy serves. A file has the wanted number until the cluster
 * has it, so the next run finishes an interrupted change, or makes another one from there.
 */
import { existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Cluster, ClusterNode } from '../core/deployment/model.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { keptProxyPort, keptShards, readShards, writeShards } from '../core/local/directory.ts'
import { controlOffset, host, type Layout, type Node } from '../core/local/layout.ts'
import { commandFor, flagName, type Settings, type Words } from '../core/local/wording.ts'
import type { Operation } from '../core/operation/operation.ts'
import { count } from '../core/output/output.ts'
import { addShard } from '../jobs/cluster/grow.ts'
import { servingCluster } from '../jobs/cluster/job.ts'
import { hasSlots, idsOf, shardOf } from '../jobs/cluster/nodes.ts'
import { planBalance } from '../jobs/cluster/plan.ts'
import { resharding } from '../jobs/cluster/reshard.ts'
import { removeNodes } from '../jobs/cluster/shrink.ts'
import { Spares } from './cache.ts'
import { formedMark, memberOf } from './cluster-start.ts'
import type { Supervisor } from './supervisor.ts'

const WISH_FILE = 'shards-wanted'

/** The number of shards to which an earlier run has begun to change the cluster. */
export function unfinishedShards(dataDirectory: string): number | undefined {
  const path = join(dataDirectory, WISH_FILE)
  return existsSync(path) ? readShards(path) : undefined
}

/**
 * Whether this run has to change the number of shards.
 * @throws Mistake if it cannot
 */
export function needsResize(plan: Layout, settings: Settings, words: Words): boolean {
  const { dataDirectory, nodes } = plan
  const had = keptShards(dataDirectory)
  if (!had || (had === settings.shards && unfinishedShards(dataDirectory) === undefined)) return false
  if (had !== settings.shards && !existsSync(formedMark(plan))) {
    const first = commandFor(words, 'up', { ...settings, shards: had })
    throw new Mistake(`The cluster in ${settings.data} has never been complete; run ${first} first.`)
  }
  const proxyPort = keptProxyPort(plan)
  const ofProxy = proxyPort ? [proxyPort, proxyPort + controlOffset] : []
  for (const { name, shard, port, controlPort, busPort } of nodes) {
    const taken = ofProxy.find(each => shard! > had && [port, controlPort, busPort].includes(each))
    if (taken === undefined) continue
    const remedy = `first move the proxy with ${flagName(words, 'proxyPort')}`
    throw new Mistake(`Nothing was changed, because ${name} needs the proxy's port ${taken}; ${remedy}.`)
  }
  return true
}

export function noteWish({ dataDirectory }: Layout, shards: number): void {
  writeShards(dataDirectory, shards, WISH_FILE)
}

/**
 * Makes a shard of each of the first groups of nodes, and takes the other nodes out of the cluster, the
 * supervisor's care and the directory.
 */
export async function resize(op: Operation, supervisor: Supervisor, shards: number): Promise<void> {
  const { plan } = supervisor
  const staying = plan.nodes.filter(({ shard }) => shard! <= shards)
  const leaving = plan.nodes.filter(node => !staying.includes(node))
  const balance = async (): Promise<void> => {
    const cluster = await op.cluster()
    const weights = new Map(idsOf(membersAmong(cluster, staying)).map(id => [id, 1]))
    await op.perform([await resharding(op, cluster, weights, planBalance, {})])
  }
  const remove = async (op: Operation): Promise<void> =>
    removeNodes(op, idsOf(membersAmong(await op.cluster(), leaving)))

  const before = await servingCluster(op)
  const idle = [...Map.groupBy(staying, ({ shard }) => shard).values()].filter(
    group => !membersAmong(before, group).some(({ id }) => shardOf(before, id)?.slots.length),
  )
  // A refusal leaves no wish behind.
  if (idle.length === 0) await remove(op.within({ dryRun: true, tell: undefined, warn: () => {} }))
  noteWish(plan, shards)
  for (const group of idle) {
    const addresses = group.map(({ port }) => ({ host, port }))
    await addShard(op, addresses)
  }
  if (idle.length > 0) await balance()
  await remove(op)
  // An interrupted run may have left the slots uneven.
  if (idle.length === 0 || leaving.length > 0) await balance()

  const serving = (await op.cluster()).shards.filter(hasSlots).length
  await supervisor.dismiss(leaving)
  for (const node of leaving) {
    new Spares(plan.dataDirectory).drop(node)
    rmSync(node.directory, { recursive: true, force: true })
  }
  writeShards(plan.dataDirectory, shards)
  rmSync(join(plan.dataDirectory, WISH_FILE))
  supervisor.tell(`the cluster has ${count(serving, 'shard')} now`)
}

/** @throws Mistake if a member is silent at the address of one, and so might be taken for gone */
function membersAmong(cluster: Cluster, nodes: readonly Node[]): ClusterNode[] {
  return nodes.flatMap(node => {
    const member = memberOf(cluster, node)
    if (member === undefined && cluster.nodes.some(({ where }) => where === `${host}:${node.port}`))
      throw new Mistake(`${node.name} does not answer.`)
    return member ?? []
  })
}
