/** What is wrong with a cluster. */
import { SLOT_COUNT } from '../../shared/bytes/key-slot.ts'
import { Mistake } from '../mistake.ts'
import { addressText } from '../tools/connect/address.ts'
import {
  critical,
  criticalFirst,
  LAG_LIMITS,
  type LagLimits,
  type Problem,
  type Problems,
  warning,
} from '../tools/status/problem.ts'
import { ofReplica, ofServer } from '../tools/status/problems.ts'
import { ofQuorumWrites } from '../tools/status/quorum-problems.ts'
import { openSlots } from './legacy-move.ts'
import { infoOf, shardRow, suspectersOf } from './report.ts'
import {
  displacements,
  entryOf,
  givingUp,
  ifAllMoved,
  lastResort,
  stoppedShards,
  strangers,
} from './stops.ts'
import { hasQuorumWrites } from './sync-sets.ts'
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

/** With fewer, the primaries that are left after a failure are no majority. A sync set needs no votes. */
const SHARDS_FOR_FAILOVER = 3

/** The critical ones come first. */
export function clusterProblems(view: ClusterView, limits: LagLimits = LAG_LIMITS): Problem[] {
  return criticalFirst([
    ...ofSlots(view),
    ...view.shards.flatMap(shard => [...ofShard(view, shard, limits)]),
    ...ofMembers(view),
  ])
}

function listed(nodes: readonly NodeView[]): string {
  const names = nodes.slice(0, 3).map(({ where }) => where)
  return nodes.length > 3 ? `${names.join(', ')} and ${nodes.length - 3} more` : names.join(', ')
}

function* ofSlots(view: ClusterView): Problems {
  const { nodes, shards, unassigned } = view
  const down = nodes.filter(node => heardFrom(node)?.clusterInfo.cluster_state === 'fail')
  if (unassigned.length > 0) {
    const remedy =
      unassigned.length === SLOT_COUNT
        ? ' Name a node of the cluster, or run "holdfast cluster create <nodes>".'
        : ` Bring their owner back. ${lastResort(view)}`
    yield critical('slots-unassigned', null, `No node has the slots ${slotsText(unassigned)}.${remedy}`)
  }
  if (down.length > 0)
    yield critical('cluster-down', null, `Requests get CLUSTERDOWN from ${listed(down)}.${ifAllMoved(view)}`)
  const open = openSlots(view).map(({ slot }) => slot)
  if (open.length > 0) {
    const remedy = 'If no reshard is running, "holdfast cluster fix" finishes their move'
    yield warning(
      'open-slots',
      null,
      `These slots are open: ${slotsText(open.sort((a, b) => a - b))}. ${remedy}.`,
    )
  }
  const voters = shards.filter(({ slots }) => slots.length > 0).length
  if (voters > 0 && voters < SHARDS_FOR_FAILOVER && !nodes.some(hasQuorumWrites)) {
    const text = `An automatic failover needs ${SHARDS_FOR_FAILOVER} shards, or quorum writes.`
    yield critical('too-few-shards', null, text)
  }
}

function* ofShard(view: ClusterView, shard: Shard, limits: LagLimits): Problems {
  const { primary, replicas, slots } = shard
  const { where, answer } = primary
  const row = shardRow(view, shard)
  const grave = slots.length > 0 ? critical : warning
  if (answer instanceof Mistake) {
    if (row.primary.state === 'unknown') yield warning('unreachable', where, answer.message)
    else if (slots.length > 0) {
      const what = `The primary ${where} is down. ${answer.message}`
      const remedy = replicas.some(heardFrom)
        ? 'If no replica takes over, start it with its data.'
        : 'No node of its shard answers: start one with its data.'
      yield critical('primary-down', where, `${what} ${remedy} ${lastResort(view)}`)
    } else if (!displacements(view).some(({ id }) => id === primary.id)) {
      const remove = `holdfast cluster remove-node ${entryOf(view)} ${primary.id}`
      const remedy = `If a replica has taken over, start it again, or run "${remove}"`
      yield warning('primary-down', where, `${where} is down, and has no slots. ${answer.message} ${remedy}.`)
    }
  }
  if (slots.length === 0) {
    const command = (name: string) => `"holdfast cluster ${name} ${entryOf(view)} ${where}"`
    const remedy = `${command('add-shard')} gives it some, and ${command('remove-shard')} removes it`
    if (!(answer instanceof Mistake))
      yield warning('no-slots', where, `The primary ${where} has no slots; ${remedy}.`)
  } else if (!row.replicas.some(({ promotable, state }) => promotable || state === 'unknown')) {
    const why = replicas.length === 0 ? 'has no replica' : 'has no replica that can be promoted'
    yield critical('nobody-promotable', where, `The primary ${where} ${why}, so a failover would fail.`)
  }
  if (slots.length > 0) {
    yield* ofQuorumWrites({ servers: membersOf(shard).map(infoOf) }, row.quorumWrites, givingUp(view))
  }
  yield* ofServer(infoOf(primary), grave)
  for (const [at, replica] of replicas.entries()) {
    // INFO is a moment older than CLUSTER NODES.
    if (row.replicas[at]!.role !== 'primary') {
      yield* ofReplica(infoOf(replica), row.replicas[at]!, infoOf(primary), limits)
    }
    yield* ofServer(infoOf(replica), warning)
  }
}

function* ofMembers(view: ClusterView): Problems {
  // The command for a shard that has stopped sees to them too.
  for (const { id, address } of stoppedShards(view).length > 0 ? [] : displacements(view)) {
    const where = addressText(address)
    const remedy = `If it is empty, "holdfast cluster fix ${entryOf(view)}" puts it in that place`
    yield warning(
      'node-replaced',
      where,
      `Another node than ${id.slice(0, 8)} answers at ${where}. ${remedy}.`,
    )
  }
  if (strangers(view).length > 0) {
    const all = view.nodes.filter(heardFrom).map(({ where }) => where)
    const what = 'Nodes have old addresses of each other'
    yield warning('nodes-moved', null, `${what}; "holdfast cluster fix ${all.join(',')}" introduces them.`)
  }
  for (const node of view.nodes) {
    const { id, where } = node
    const suspecters = heardFrom(node) === null ? [] : suspectersOf(view, node)
    if (suspecters.length > 0) {
      yield warning('node-suspected', where, `${where} answers here, but not to ${listed(suspecters)}.`)
    }
    if (shardOf(view, id) === undefined) {
      yield warning('wrong-primary', where, `${where} is a replica, but of no primary of the cluster.`)
    }
  }
  for (const [dissenters, about] of [
    [dissentersOnSlots(view), 'the owners of the slots'],
    [dissentersOnMembers(view), 'the nodes and their roles'],
  ] as const) {
    if (dissenters.length === 0) continue
    yield warning('nodes-disagree', null, `The nodes disagree about ${about}: see ${listed(dissenters)}.`)
  }
}
