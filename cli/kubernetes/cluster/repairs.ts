/**
 * The commands that make each pod a member of the shard of its StatefulSet, and what no command can mend.
 * A node is given up only if its pod answers as another node, or if it has neither a pod nor slots: silence
 * alone never leads to a command that could lose data.
 */
import { NodeFlag } from '../../../server/cluster/cluster-node.ts'
import { has } from '../../core/deployment/cluster.ts'
import type { ClusterNode, ClusterShard } from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { hasSlots, idsOf, isHeard, knows, shardOf } from '../../jobs/cluster/nodes.ts'
import { survivorAmong } from '../../jobs/cluster/stops.ts'
import { hasQuorumWrites } from '../../jobs/cluster/sync-sets.ts'
import { type AskedPod, type HeardPod, type Inventory, isRemoved, isReplaced, podOf } from './inventory.ts'
import type { ShardSet } from './stateful-sets.ts'

export interface Repair {
  readonly pod: HeardPod
  /** A subcommand of CLUSTER. */
  readonly command: readonly (string | number)[]
  /** A sentence for the log; '' for a command that is not worth one. */
  readonly why: string
  /** It makes a primary. The cluster may be about to do that itself, so it gets a moment. */
  readonly isPromotion?: boolean
}

/** No pod has data of this shard any more, so its slots begin empty. */
export interface Loss {
  readonly kind: 'replace'
  readonly shard: ClusterShard
  /** Those that are no replicas of the lost primary. */
  readonly pods: readonly HeardPod[]
  /** A clause for the log. */
  readonly why: string
  /** It gives up writes that a sync set has confirmed, which needs the operator's consent. */
  readonly breaksPromise: boolean
}

/** What to do, or a sentence about what is wrong. */
export type Finding = Repair | Loss | string

export function* findings(
  inventory: Inventory,
  sets: readonly ShardSet[],
  shards: number,
): Generator<Finding> {
  // Also for a moment in a failover, when no shard must be taken for empty.
  const { length: unassigned } = inventory.cluster.unassigned
  if (unassigned > 0) return yield `${unassigned} slots have no owner.`
  for (const { primary, slots } of inventory.cluster.shards) {
    if (slots.length === 0 || podOf(inventory, primary) !== undefined) continue
    yield `${primary.where} has ${slots.length} slots, but no pod. If it was removed, ` +
      'raise cluster.shards or server.replicas again: its volume has the data.'
  }
  for (const set of sets) yield* ofShard(inventory, set, set.number < shards)
  yield* forgetGone(inventory)
}

/** The primaries with slots that are, or were, pods of this StatefulSet. */
export function ownersIn(inventory: Inventory, set: ShardSet): ClusterShard[] {
  return inventory.cluster.shards.filter(
    ({ primary, slots }) => slots.length > 0 && podOf(inventory, primary)?.shard === set,
  )
}

export function silence({ name, answer, table }: AskedPod): string {
  if (answer instanceof Mistake) return answer.message
  return table === undefined ? `${name} is loading its data.` : `Another pod answers for ${name}.`
}

function* ofShard(inventory: Inventory, set: ShardSet, isWanted: boolean): Generator<Finding> {
  const heard = inventory.heard.filter(({ shard }) => shard === set)
  const silent = inventory.pods.filter(
    pod => pod.shard === set && !heard.some(({ name }) => name === pod.name),
  )
  const foreign = heard.filter(pod => isForeign(inventory, pod))
  const pods = heard.filter(pod => !foreign.includes(pod))
  const [owner, rival] = ownersIn(inventory, set)
  if (isWanted) yield* silent.map(silence)
  if (isWanted || owner !== undefined) {
    for (const { name } of foreign) {
      yield `${name} has a volume of another cluster, or an outdated one. Delete the volume and the pod.`
    }
  }
  if (owner === undefined) {
    if (isWanted && silent.length === 0) yield* ofEmptyShard(inventory, pods)
  } else if (rival !== undefined) {
    yield `Both ${owner.primary.where} and ${rival.primary.where} have slots. Move those of one to the other.`
  } else if (isHeard(owner.primary)) {
    for (const pod of pods) yield* join(inventory, pod, owner.primary, isWanted)
  } else if (isReplaced(inventory, owner.primary) && silent.length + foreign.length === 0) {
    yield* succeed(inventory, owner, pods)
  } else yield `${owner.primary.where} has slots, and is missing.`
}

/** Such a node is never introduced to the cluster: its claims could win, and wipe a shard. */
function isForeign({ members }: Inventory, pod: HeardPod): boolean {
  if (members.some(member => knows(member, pod.id))) return false
  if (pod.line.slots.length > 0) return true
  return pod.table!.lines.length > 1 && !members.some(({ id }) => knows(pod, id))
}

function* introduce({ members }: Inventory, pod: HeardPod): Generator<Repair> {
  for (const member of members) {
    const [from, to] = knows(member, pod.id) ? [pod, member] : [member, pod]
    if (knows(from, to.id)) continue
    yield { pod: from, command: ['MEET', to.line.ip, to.line.tcpPort, to.line.busPort], why: '' }
  }
}

function* join(
  inventory: Inventory,
  pod: HeardPod,
  primary: ClusterNode,
  isWanted: boolean,
): Generator<Finding> {
  yield* introduce(inventory, pod)
  if (pod.id === primary.id) return
  if (pod.line.primary === primary.id) {
    if (isWanted && !pod.info!.link?.isUp) {
      yield `${pod.name} does not have the data of ${primary.where} yet.`
    }
    return
  }
  const isKnown = pod.table!.lines.some(line => line.id === primary.id && has(line, NodeFlag.primary))
  if (!isKnown || pod.line.slots.length > 0 || mayBeNeeded(inventory, pod)) {
    yield `${pod.name} is no replica of ${primary.where} yet.`
  } else {
    const why = `${pod.name} becomes a replica of ${primary.where}.`
    yield { pod, command: ['REPLICATE', primary.id], why }
  }
}

/** Whether it follows a primary that has slots and is missing, so that its copy may be the last. */
function mayBeNeeded({ cluster }: Inventory, { line }: ClusterNode): boolean {
  const followed = line.primary === null ? undefined : shardOf(cluster, line.primary)
  return followed !== undefined && followed.slots.length > 0 && !isHeard(followed.primary)
}

/** `addShard` takes blank pods, and those that it has begun with. */
function* ofEmptyShard(inventory: Inventory, pods: readonly HeardPod[]): Generator<Finding> {
  const current = new Set([...inventory.cluster.nodes, ...pods].map(({ id }) => id))
  for (const pod of pods) {
    const isMember = inventory.members.some(member => knows(member, pod.id))
    const isAstray = pod.line.primary !== null && !pods.some(({ id }) => id === pod.line.primary)
    const isStale = !isMember && pod.table!.lines.some(({ id }) => !current.has(id))
    if (!isAstray && !isStale) continue
    if (mayBeNeeded(inventory, pod)) yield `${pod.name} follows a primary of another shard, which is missing.`
    else yield { pod, command: ['RESET', 'HARD'], why: `${pod.name} begins anew, in a shard without slots.` }
  }
}

/** The primary's pod has come back empty, and all pods of its shard answer. */
function* succeed(inventory: Inventory, owner: ClusterShard, pods: HeardPod[]): Generator<Finding> {
  const { primary, replicas } = owner
  const lost = `${primary.where} has lost its volume`
  const following = pods.filter(({ line }) => line.primary === primary.id)
  const best = survivorAmong(following)
  if (best?.info?.quorum?.size) {
    yield `${lost}, and its sync set has not elected another primary: see INFO quorum of ${best.name}.`
  } else if (best !== undefined) {
    const voters = inventory.cluster.shards.filter(hasSlots)
    const hasMajority = 2 * voters.filter(shard => isHeard(shard.primary)).length > voters.length
    const command = ['FAILOVER', hasMajority ? 'FORCE' : 'TAKEOVER']
    yield { pod: best, command, why: `${lost}; ${best.name} takes over.`, isPromotion: true }
  } else if (
    replicas.some(node => !isReplaced(inventory, node) && !idsOf(following).includes(node.id)) ||
    pods.some(hasKeys)
  ) {
    yield `${lost}, and its data may be on a pod that is missing or cannot take over.`
  } else {
    for (const pod of pods) yield* introduce(inventory, pod)
    const why = `All pods of ${pods[0]!.shard.name} have lost their volumes`
    const blank = pods.filter(pod => !following.includes(pod))
    yield { kind: 'replace', shard: owner, pods: blank, why, breaksPromise: pods.some(hasQuorumWrites) }
  }
}

function hasKeys({ info }: HeardPod): boolean {
  return info!.keys > 0
}

function* forgetGone(inventory: Inventory): Generator<Finding> {
  const { members, cluster } = inventory
  for (const node of cluster.nodes) {
    const { id, where } = node
    if (!isReplaced(inventory, node) && !isRemoved(inventory, node)) {
      if (!podOf(inventory, node) && !isHeard(node)) yield `${where} is in the cluster, but has no pod.`
      continue
    }
    // The volume of a removed replica may have the last copy.
    if (!isReplaced(inventory, node) && mayBeNeeded(inventory, node)) {
      yield `${where} was removed, and its primary is missing.`
      continue
    }
    const isNeeded = members.some(
      ({ line, table }) =>
        line.primary === id || table!.lines.some(each => each.id === id && each.slots.length > 0),
    )
    if (isNeeded) {
      yield `The node that was ${where} still has slots or replicas.`
      continue
    }
    for (const [at, pod] of members.filter(member => knows(member, id)).entries()) {
      yield { pod, command: ['FORGET', id], why: at > 0 ? '' : `The node that was ${where} is forgotten.` }
    }
  }
}
