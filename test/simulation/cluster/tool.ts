/* Runs the code of `holdfast cluster` against simulated nodes, all of which are named to it. */

import { bareTarget } from '../../../cli/core/connect/target.ts'
import { sleep } from '../../../cli/core/io/ports.ts'
import { type Operation, operate } from '../../../cli/core/operation/operation.ts'
import { warn } from '../../../cli/core/output/output.ts'
import { addShard, create } from '../../../cli/jobs/cluster/grow.ts'
import { adopt } from '../../../cli/jobs/cluster/records.ts'
import { ToolProcess } from '../world/tool-ports.ts'
import type { Witness } from '../world/tool-stream.ts'
import { PORT, type Shards } from './shards.ts'

/** `--timeout` and `--wait`, in proportion to the node timeouts. */
const TIMEOUT_MS = 1000
const WAIT_MS = 3000
/** Of MIGRATE: longer than any delay of its request, and shorter than the time that a cluster has to heal. */
const MIGRATE_MS = 20_000

type Work<T> = (op: Operation) => Promise<T>

/**
 * It works while time passes by `World.pass`.
 * @param pauseMs the longest time before each SETSLOT and MIGRATE
 */
export async function startTool<T>(shards: Shards, work: Work<T>, pauseMs = 0): Promise<T> {
  const { servers, world } = shards
  const witness: Witness = (host, words) => {
    const server = servers.find(each => each.host === host)
    const announce = (): void => server && shards.onRequest(server, words)
    if (pauseMs === 0 || !words.some(word => word === 'SETSLOT' || word === 'MIGRATE')) return void announce()
    return sleep(world.random.between(1, pauseMs)).then(announce)
  }
  const target = {
    ...bareTarget(servers.map(({ host }) => ({ host, port: PORT }))),
    timeoutMs: TIMEOUT_MS + pauseMs,
    patienceMs: MIGRATE_MS,
  }
  return new ToolProcess(world, { witness }).start(async () => {
    await sleep(0)
    return operate(target, { tell: warn, waitMs: WAIT_MS }, work)
  })
}

/** Lets time pass until it has ended. */
export async function useTool<T>(shards: Shards, work: Work<T>): Promise<T> {
  let isRunning = true
  const result = startTool(shards, work)
  const end = (): boolean => (isRunning = false)
  result.then(end, end)
  while (isRunning) await shards.world.pass(10)
  return result
}

/** Forms the cluster, and founds its shards if its nodes have a `deployment-id`. */
export async function formAndFound(shards: Shards): Promise<void> {
  if (shards.world.written) return createLikeUp(shards)
  shards.form()
  if (!shards.foundsItself && shards.servers[0]!.node.deployment.id !== '') await useTool(shards, adopt)
}

async function createLikeUp(shards: Shards): Promise<void> {
  const { servers, setup } = shards
  for (const server of servers) server.boot()
  shards.until(() => servers.every(({ isReady }) => isReady))
  const nodes = servers.map(({ host }) => ({ host, port: PORT }))
  const spares = nodes.splice(nodes.length - (setup.spares ?? 0))
  const groups = [...Map.groupBy(nodes, (_, at) => at % setup.shards).values()]
  await useTool(shards, async op => {
    await create(op, groups)
    if (spares.length > 0) await addShard(op, spares)
  })
  shards.settle()
}
