/** What is wrong with a cluster: its shards, and what only the tables of all nodes show. */
import { listed, ofCluster, type SeenCluster } from '../../../shared/health/cluster.ts'
import { LAG_LIMITS, type LagLimits } from '../../../shared/health/observation.ts'
import {
  type Problem,
  type Problems,
  problem,
  remedyOf,
  type Verdict,
  verdictOf,
} from '../../../shared/health/verdict.ts'
import type { HeardProxy } from '../../../shared/replication/briefing.ts'
import type { Cluster, ClusterNode, ClusterShard } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { addressText } from '../../core/io/address.ts'
import { openSlots } from './legacy-move.ts'
import { dissentersOnMembers, dissentersOnSlots, isHeard, shardOf, slotsText } from './nodes.ts'
import { shardRow, suspectersOf } from './report.ts'
import {
  displacements,
  givingUp,
  ifAllMoved,
  isEmptied,
  lastResort,
  seedOf,
  stoppedShards,
  strangers,
} from './stops.ts'

/** The critical ones come first. */
export function clusterProblems(cluster: Cluster): readonly Problem[] {
  return verdictOn(cluster, LAG_LIMITS).problems
}

export function verdictOn(cluster: Cluster, limits: LagLimits, proxies: readonly HeardProxy[] = []): Verdict {
  return verdictOf([
    ...ofCluster({ ...seenIn(cluster), proxies }, `the slots ${slotsText(cluster.unassigned)}`, limits),
    ...ofOpenSlots(cluster),
    ...cluster.shards.flatMap(shard => (shard.slots.length === 0 ? [...ofIdle(cluster, shard)] : [])),
    ...ofMembers(cluster),
  ])
}

const namesOf = (nodes: readonly ClusterNode[]): string[] => nodes.map(({ where }) => where)

function seenIn(cluster: Cluster): SeenCluster {
  return {
    shards: cluster.shards.map(shard => ({
      ...shardRow(cluster, shard),
      servers: shard.servers,
      givingUp: givingUp(cluster),
      isEmptied: isEmptied(cluster, shard),
    })),
    down: namesOf(cluster.nodes.filter(node => node.table?.clusterInfo.isDown)),
    remedies: {
      unassigned: `${remedyOf('slots-unassigned', null)} ${lastResort(cluster)}`,
      down: ifAllMoved(cluster).slice(1) || undefined,
    },
  }
}

function* ofOpenSlots(cluster: Cluster): Problems {
  const open = openSlots(cluster).map(({ slot }) => slot)
  if (open.length > 0)
    yield problem('open-slots', null, `These slots are open: ${slotsText(open.sort((a, b) => a - b))}.`)
}

/** For a primary without slots. */
function* ofIdle(cluster: Cluster, shard: ClusterShard): Problems {
  const { id, where, answer } = shard.primary
  const command = (name: string, node = where) => `"holdfast cluster ${name} ${seedOf(cluster)} ${node}"`
  if (!(answer instanceof Mistake)) {
    const remedy = `${command('add-shard')} gives it some, and ${command('remove-shard')} removes it.`
    yield problem('no-slots', where, `The primary ${where} has no slots;`, { remedy })
  } else if (
    shardRow(cluster, shard).primary.state === 'down' &&
    !displacements(cluster).some(each => each.id === id)
  ) {
    const remedy = `If a replica has taken over, start it again, or run ${command('remove-node', id)}.`
    yield problem('primary-down', where, `${where} is down, and has no slots. ${answer.message}`, {
      remedy,
      isMinor: true,
    })
  }
}

function* ofMembers(cluster: Cluster): Problems {
  // The command for a shard that has stopped sees to them too.
  for (const { id, address } of stoppedShards(cluster).length > 0 ? [] : displacements(cluster)) {
    const where = addressText(address)
    const remedy = `If it is empty, "holdfast cluster fix ${seedOf(cluster)}" puts it in that place.`
    yield problem('node-replaced', where, `Another node than ${id.slice(0, 8)} answers at ${where}.`, {
      remedy,
    })
  }
  if (strangers(cluster).length > 0) {
    const all = cluster.nodes.filter(isHeard).map(({ where }) => where)
    const remedy = `"holdfast cluster fix ${all.join(',')}" introduces them.`
    yield problem('nodes-moved', null, 'Nodes have old addresses of each other;', { remedy })
  }
  for (const node of cluster.nodes) {
    const { id, where } = node
    const suspecters = !isHeard(node) ? [] : suspectersOf(cluster, node)
    if (suspecters.length > 0) {
      yield problem(
        'node-suspected',
        where,
        `${where} answers here, but not to ${listed(namesOf(suspecters))}.`,
      )
    }
    if (shardOf(cluster, id) === undefined) {
      yield problem('wrong-primary', where, `${where} is a replica, but of no primary of the cluster.`, {
        remedy: 'If that lasts, send it CLUSTER REPLICATE.',
      })
    }
  }
  for (const [dissenters, about] of [
    [dissentersOnSlots(cluster), 'the owners of the slots'],
    [dissentersOnMembers(cluster), 'the nodes and their roles'],
  ] as const) {
    if (dissenters.length === 0) continue
    yield problem(
      'nodes-disagree',
      null,
      `The nodes disagree about ${about}: see ${listed(namesOf(dissenters))}.`,
    )
  }
}
