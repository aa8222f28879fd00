/** What is wrong with a cluster: its shards, and what only the tables of all nodes show. */
import { listed, ofCluster, type SeenCluster } from '../../shared/health/cluster.ts'
import { LAG_LIMITS, type LagLimits } from '../../shared/health/observation.ts'
import {
  type Problem,
  type Problems,
  problem,
  remedyOf,
  type Verdict,
  verdictOf,
} from '../../shared/health/verdict.ts'
import { Mistake } from '../mistake.ts'
import { addressText } from '../tools/connect/address.ts'
import { openSlots } from './legacy-move.ts'
import { infoOf, shardRow, suspectersOf } from './report.ts'
import {
  displacements,
  entryOf,
  givingUp,
  ifAllMoved,
  isEmptied,
  lastResort,
  stoppedShards,
  strangers,
} from './stops.ts'
import {
  type ClusterView,
  dissentersOnMembers,
  dissentersOnSlots,
  heardFrom,
  membersOf,
  type NodeView,
  type Shard,
  shardOf,
  slotsText,
} from './view.ts'

/** The critical ones come first. */
export function clusterProblems(view: ClusterView): readonly Problem[] {
  return verdictOn(view, LAG_LIMITS).problems
}

export function verdictOn(view: ClusterView, limits: LagLimits): Verdict {
  return verdictOf([
    ...ofCluster(seenIn(view), `the slots ${slotsText(view.unassigned)}`, limits),
    ...ofOpenSlots(view),
    ...view.shards.flatMap(shard => (shard.slots.length === 0 ? [...ofIdle(view, shard)] : [])),
    ...ofMembers(view),
  ])
}

const namesOf = (nodes: readonly NodeView[]): string[] => nodes.map(({ where }) => where)

function seenIn(view: ClusterView): SeenCluster {
  return {
    shards: view.shards.map(shard => ({
      ...shardRow(view, shard),
      servers: membersOf(shard).map(infoOf),
      givingUp: givingUp(view),
      isEmptied: isEmptied(view, shard),
    })),
    down: namesOf(view.nodes.filter(node => heardFrom(node)?.clusterInfo.cluster_state === 'fail')),
    remedies: {
      unassigned: `${remedyOf('slots-unassigned', null)} ${lastResort(view)}`,
      down: ifAllMoved(view).slice(1) || undefined,
    },
  }
}

function* ofOpenSlots(view: ClusterView): Problems {
  const open = openSlots(view).map(({ slot }) => slot)
  if (open.length > 0)
    yield problem('open-slots', null, `These slots are open: ${slotsText(open.sort((a, b) => a - b))}.`)
}

/** For a primary without slots. */
function* ofIdle(view: ClusterView, shard: Shard): Problems {
  const { id, where, answer } = shard.primary
  const command = (name: string, node = where) => `"holdfast cluster ${name} ${entryOf(view)} ${node}"`
  if (!(answer instanceof Mistake)) {
    const remedy = `${command('add-shard')} gives it some, and ${command('remove-shard')} removes it.`
    yield problem('no-slots', where, `The primary ${where} has no slots;`, { remedy })
  } else if (
    shardRow(view, shard).primary.state === 'down' &&
    !displacements(view).some(each => each.id === id)
  ) {
    const remedy = `If a replica has taken over, start it again, or run ${command('remove-node', id)}.`
    yield problem('primary-down', where, `${where} is down, and has no slots. ${answer.message}`, {
      remedy,
      isMinor: true,
    })
  }
}

function* ofMembers(view: ClusterView): Problems {
  // The command for a shard that has stopped sees to them too.
  for (const { id, address } of stoppedShards(view).length > 0 ? [] : displacements(view)) {
    const where = addressText(address)
    const remedy = `If it is empty, "holdfast cluster fix ${entryOf(view)}" puts it in that place.`
    yield problem('node-replaced', where, `Another node than ${id.slice(0, 8)} answers at ${where}.`, {
      remedy,
    })
  }
  if (strangers(view).length > 0) {
    const all = view.nodes.filter(heardFrom).map(({ where }) => where)
    const remedy = `"holdfast cluster fix ${all.join(',')}" introduces them.`
    yield problem('nodes-moved', null, 'Nodes have old addresses of each other;', { remedy })
  }
  for (const node of view.nodes) {
    const { id, where } = node
    const suspecters = heardFrom(node) === null ? [] : suspectersOf(view, node)
    if (suspecters.length > 0) {
      yield problem(
        'node-suspected',
        where,
        `${where} answers here, but not to ${listed(namesOf(suspecters))}.`,
      )
    }
    if (shardOf(view, id) === undefined) {
      yield problem('wrong-primary', where, `${where} is a replica, but of no primary of the cluster.`, {
        remedy: 'If that lasts, send it CLUSTER REPLICATE.',
      })
    }
  }
  for (const [dissenters, about] of [
    [dissentersOnSlots(view), 'the owners of the slots'],
    [dissentersOnMembers(view), 'the nodes and their roles'],
  ] as const) {
    if (dissenters.length === 0) continue
    yield problem(
      'nodes-disagree',
      null,
      `The nodes disagree about ${about}: see ${listed(namesOf(dissenters))}.`,
    )
  }
}
