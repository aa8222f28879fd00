/*
 * The start of an appliance that is a cluster. The first run forms it. Later runs only put nodes back that
 * have lost their directories, so what `holdfast cluster` has changed meanwhile stays.
 */
import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { infosOf } from '../../shared/health/observation.ts'
import { summarizeSyncSet } from '../../shared/replication/sync-set-summary.ts'
import {
  answers,
  type Cluster,
  type ClusterNode,
  type ClusterShard,
  contactAt,
} from '../core/deployment/model.ts'
import { question } from '../core/deployment/question.ts'
import { attempt } from '../core/errors/failure.ts'
import { Mistake } from '../core/errors/mistake.ts'
import { nowMs, sleep } from '../core/io/ports.ts'
import { newNodeMark } from '../core/local/directory.ts'
import { host, type Layout, type Node } from '../core/local/layout.ts'
import type { Operation } from '../core/operation/operation.ts'
import { addReplica, create } from '../jobs/cluster/grow.ts'
import { busyIf, untilCluster, untilNone } from '../jobs/cluster/job.ts'
import { replaceShard } from '../jobs/cluster/lost-slots.ts'
import { hasSlots, idsOf, isHeard, shardOf, slotsText } from '../jobs/cluster/nodes.ts'
import { acceptingLoss } from '../jobs/cluster/quorum-writes.ts'
import { shardRow, suspectersOf } from '../jobs/cluster/report.ts'
import { removeNodes } from '../jobs/cluster/shrink.ts'
import { survivorAmong } from '../jobs/cluster/stops.ts'
import { POLL_MS } from './attention.ts'

/** The servers are not asked in one instant, so a single look may be wrong about a halted sync set. */
export const HALTED_LOOKS = 5
/** A node gives a manual failover up after five seconds. */
const FORCE_AGAIN_MS = 6000

const addressOf = ({ port }: Node) => ({ host, port })

interface Start {
  readonly op: Operation
  readonly nodes: readonly Node[]
  readonly formedPath: string
  readonly acceptsLoss: boolean
  readonly tell: (what: string) => void
}

/** A file that says that the first run has made a cluster of the nodes. */
export function formedMark({ dataDirectory }: Layout): string {
  return join(dataDirectory, 'formed')
}

/** False, with nothing changed, if it takes a loss that is not accepted. */
export async function startCluster(
  op: Operation,
  plan: Layout,
  acceptsLoss: boolean,
  tell: (what: string) => void,
): Promise<boolean> {
  const { nodes } = plan
  const start = { op, nodes, formedPath: formedMark(plan), acceptsLoss, tell }
  await untilLoaded(start)
  if (!existsSync(start.formedPath)) await form(start)
  else if (!(await rejoin(start))) return false
  for (const node of nodes) rmSync(newNodeMark(node), { force: true })
  return true
}

async function form({ op, nodes, formedPath }: Start): Promise<void> {
  rmSync(formedPath, { force: true })
  const shards = [...Map.groupBy(nodes, ({ shard }) => shard).values()]
  await create(
    op,
    shards.map(group => group.map(addressOf)),
  )
  writeFileSync(formedPath, '')
}

/** While a node loads it does not say who it is, so a blank one would pass for its former self. */
function untilLoaded({ op, nodes }: Start): Promise<void> {
  return untilNone(op, async () => {
    for (const node of nodes) {
      const { info } = await question(op.connections, contactAt('server', addressOf(node)))
      if (info === null) return `${node.name} does not answer`
      if (info.isLoading) return busyIf(op, true, `${node.name} is loading`)
    }
    return null
  })
}

/** A node without its files has a new ID, and its former self is a ghost that never answers. */
async function rejoin(start: Start): Promise<boolean> {
  const { op, nodes, acceptsLoss, tell } = start
  const cluster = await op.cluster()
  const isOurs = ({ line }: ClusterNode) => [0, ...nodes.map(({ port }) => port)].includes(line.tcpPort)
  const ghosts = cluster.nodes.filter(node => node.answer instanceof Mistake && isOurs(node))
  const lost = cluster.shards.filter(
    shard => hasSlots(shard) && shard.servers.every(node => ghosts.includes(node)),
  )
  const isAllLost = cluster.unassigned.length === SLOT_COUNT
  if (isAllLost || lost.length > 0) {
    const slots = isAllLost ? cluster.unassigned : lost.flatMap(shard => shard.slots).sort((a, b) => a - b)
    tell(`All nodes with the slots ${slotsText(slots)} have lost their files; going on leaves these empty`)
    if (!acceptsLoss) return false
    await (isAllLost ? form(start) : replace(start, cluster, lost))
    return rejoin(start)
  }
  if (ghosts.length === 0) return true
  const emptied = nodes.filter(node => existsSync(newNodeMark(node)))
  // A ghost that these do not explain was reset by hand, and any blank node may be its successor.
  const joining = (emptied.length < ghosts.length ? nodes : emptied).flatMap(node => {
    if (shardIn(cluster, node)?.slots.length) return []
    const sibling = nodes.find(each => each.shard === node.shard && shardIn(cluster, each)?.slots.length)
    return sibling === undefined ? [] : [{ node, siblingId: memberOf(cluster, sibling)!.id }]
  })
  const siblingIds = [...new Set(joining.map(({ siblingId }) => siblingId))]
  if (!(await untilLed(start, siblingIds, ghosts))) return false
  for (const { node, siblingId } of joining) {
    const why = emptied.includes(node) ? 'has lost its files' : 'is blank'
    tell(`${node.name} ${why}, and joins its shard as a replica`)
    await addReplica(op, addressOf(node), siblingId)
  }
  await removeNodes(op, idsOf(ghosts))
  return true
}

/** The addresses of ghosts are forgotten, so each shard gets the next group of which no node is in use. */
async function replace({ op, nodes }: Start, cluster: Cluster, lost: readonly ClusterShard[]): Promise<void> {
  const isNew = (group: Node[]): boolean => group.some(node => existsSync(newNodeMark(node)))
  const groups = [...Map.groupBy(nodes, ({ shard }) => shard).values()]
    .filter(group => group.every(node => !shardIn(cluster, node)?.slots.length))
    .sort((a, b) => Number(isNew(b)) - Number(isNew(a)))
  for (const [at, shard] of lost.entries()) await replaceShard(op, shard, groups[at]?.map(addressOf) ?? [])
}

/**
 * Waits until the shards of these members have leaders, without which no node can join them. False if that
 * takes a loss that is not accepted.
 */
async function untilLed(
  start: Start,
  memberIds: readonly string[],
  ghosts: readonly ClusterNode[],
): Promise<boolean> {
  const { op, acceptsLoss } = start
  let haltedLooks = 0
  let forcedAt = Number.NEGATIVE_INFINITY
  await untilCluster(op, async cluster => {
    const halted = await haltedShards(start, cluster)
    haltedLooks = halted.length === 0 ? 0 : haltedLooks + 1
    if (halted.length > 0) {
      if (haltedLooks < HALTED_LOOKS) await sleep(POLL_MS)
      else if (!acceptsLoss) return null
      else {
        // A loss is not accepted while the cluster takes a silent member for alive.
        const unmissed = ghosts.find(ghost => suspectersOf(cluster, ghost).length === 0)
        if (unmissed !== undefined) return `no node has missed ${unmissed.where}`
        await op.perform(halted.map(shard => acceptingLoss(op, cluster, shard)))
      }
      return `the sync set of ${halted[0]!.primary.where} has stopped`
    }
    const shards = memberIds.flatMap(id => shardOf(cluster, id) ?? [])
    const orphaned = shards.filter(({ primary }) => !isHeard(primary))
    if (orphaned.length > 0 && nowMs() - forcedAt > FORCE_AGAIN_MS) {
      forcedAt = nowMs()
      for (const shard of orphaned) await forceFailover(op, shard, ghosts)
    }
    const unled =
      orphaned[0] ?? shards.find(shard => shardRow(cluster, shard).quorumWrites?.state === 'leaderless')
    if (unled !== undefined) return `the shard of ${unled.primary.where} has elected no primary`
    return shards.length < memberIds.length ? 'the nodes disagree about their roles' : null
  })
  return haltedLooks === 0
}

/** To the cluster a ghost is only down. The blank node at its address shows that it will not return. */
async function haltedShards({ op, nodes }: Start, cluster: Cluster): Promise<ClusterShard[]> {
  const spare = nodes.filter(node => !shardIn(cluster, node)?.slots.length)
  const blank = await Promise.all(
    spare.map(node => question(op.connections, contactAt('server', addressOf(node)))),
  )
  return cluster.shards.filter(shard => {
    const servers = infosOf({ servers: [...shard.servers, ...blank].filter(answers) })
    return hasSlots(shard) && summarizeSyncSet(servers)?.state === 'halted'
  })
}

export function memberOf({ nodes }: Cluster, { port }: Node): ClusterNode | undefined {
  return nodes.find(node => node.where === `${host}:${port}` && isHeard(node))
}

function shardIn(cluster: Cluster, node: Node): ClusterShard | undefined {
  return shardOf(cluster, memberOf(cluster, node)?.id ?? '')
}

/**
 * Replicas that have not heard their primary since they started do not stand by themselves. The successor of
 * a ghost needs no votes, for which too few primaries may be left.
 */
async function forceFailover(
  op: Operation,
  { primary, replicas }: ClusterShard,
  ghosts: readonly ClusterNode[],
): Promise<void> {
  const best = survivorAmong(replicas)
  const way = ghosts.some(({ id }) => id === primary.id) ? 'TAKEOVER' : 'FORCE'
  if (best !== undefined) await attempt(op.ask(best, 'CLUSTER', 'FAILOVER', way))
}
