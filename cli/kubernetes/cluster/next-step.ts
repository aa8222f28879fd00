/**
 * What the manager does next, as a function of the StatefulSets and of what their pods say. The order is what
 * keeps the slots safe: a shard is deleted only when it has none.
 */
import { openSlots } from '../../jobs/cluster/legacy-move.ts'
import { idsOf, infoOf, isHeard, isLinked, lackOfAgreement, lackOfService } from '../../jobs/cluster/nodes.ts'
import { planOf } from '../../jobs/cluster/reshard.ts'
import { isAsWanted, type Members, memberAt } from '../members/wanted.ts'
import { type HeardPod, heardOf, type Inventory, podOf } from './inventory.ts'
import { findings, type Loss, ownersIn, type Repair, silence } from './repairs.ts'
import type { ShardSet } from './stateful-sets.ts'

export type Step =
  | { readonly kind: 'rest' }
  | { readonly kind: 'wait'; readonly why: string }
  | { readonly kind: 'repair'; readonly repairs: readonly Repair[]; readonly why: string }
  | Loss
  | { readonly kind: 'create' | 'delete'; readonly sets: readonly ShardSet[] }
  /** Founds the shard of this primary, or brings its record to these pods. */
  | { readonly kind: 'record'; readonly primary: string; readonly pods: Members }
  /** Adds these shards, and divides the slots evenly among all but the nodes that leave. */
  | { readonly kind: 'balance'; readonly sets: readonly ShardSet[]; readonly leaving: readonly string[] }
  | { readonly kind: 'remove'; readonly leaving: readonly string[] }

/**
 * @param shards how many are to have slots: the StatefulSets with the lowest numbers
 * @param isNew the release has volumes, and has never been founded
 */
export function nextStep(
  inventory: Inventory,
  sets: readonly ShardSet[],
  shards: number,
  isNew: boolean,
): Step {
  const { cluster } = inventory
  const wanted = sets.filter(({ number }) => number < shards)
  const surplus = sets.filter(({ number }) => number >= shards)
  const missing = wanted.length < shards ? [`Only ${wanted.length} of ${shards} StatefulSets exist.`] : []
  if (inventory.members.length === 0) {
    // Their pods may never start, or take the room that the others need.
    if (isNew && surplus.length > 0) return { kind: 'delete', sets: surplus }
    // A pod that is silent may have the cluster on its volume.
    const [why] = [...missing, ...inventory.pods.filter(pod => heardOf(pod) === null).map(silence)]
    return why === undefined ? { kind: 'create', sets: wanted } : { kind: 'wait', why }
  }
  const found = [...missing, ...findings(inventory, sets, shards)]
  const repairs = found.filter(each => typeof each !== 'string').filter(each => 'command' in each)
  const why = found.find(each => typeof each === 'string')
  if (repairs.length > 0) return { kind: 'repair', repairs, why: why ?? 'Pods are joining their shards.' }
  const loss = found.filter(each => typeof each !== 'string').find(each => 'kind' in each)
  if (loss !== undefined) return loss
  const [recording] = wanted.flatMap(set => recordStep(inventory, set) ?? [])
  if (recording !== undefined) return recording
  if (why !== undefined) return { kind: 'wait', why }
  const leaving = idsOf(cluster.nodes.filter(node => podOf(inventory, node)!.shard.number >= shards))
  const joining = wanted.filter(set => ownersIn(inventory, set).length === 0)
  if (joining.length > 0) return { kind: 'balance', sets: joining, leaving }
  if (leaving.length > 0) return { kind: 'remove', leaving }
  const lack = lackOfAgreement(cluster) ?? lackOfService(cluster.nodes)
  const silent = cluster.nodes.find(node => !isHeard(node))
  if (lack || silent) return { kind: 'wait', why: `${lack ?? `${silent!.where} does not answer`}.` }
  if (surplus.length > 0) return { kind: 'delete', sets: surplus }
  const isEven = openSlots(cluster).length === 0 && planOf(cluster, new Map()).length === 0
  return isEven ? { kind: 'rest' } : { kind: 'balance', sets: [], leaving }
}

/** Only when all pods of the shard follow one of them, and have an ID: so never during its upgrade. */
function recordStep(inventory: Inventory, set: ShardSet): Step | null {
  const able = inventory.members.filter(({ shard, deployment }) => shard === set && deployment)
  const primary = able.find(({ line }) => line.primary === null)
  if (primary === undefined || ownersIn(inventory, set).length !== 1) return null
  const replicas = able.filter(pod => pod.line.primary === primary.id && isLinked(pod))
  if (replicas.length < set.size - 1) return null
  const isVoter = ({ name }: HeardPod): boolean =>
    Number(name.slice(set.name.length + 1)) < (set.voters ?? set.size)
  const pods = able.filter(isVoter).map(pod => memberAt('server', pod))
  const { quorum } = infoOf(primary)
  const isDone = quorum?.state !== 'forming' && isAsWanted(primary.record?.members ?? [], pods)
  return isDone ? null : { kind: 'record', primary: primary.id, pods }
}

/** What is left of a step in a release that is marked as founded. */
export function withoutLoss(step: Step, remedy: string): Step {
  if (step.kind === 'create')
    return { kind: 'wait', why: `No pod has the cluster that was founded. ${remedy}` }
  return step.kind === 'replace' && step.breaksPromise
    ? { kind: 'wait', why: `${step.why}. ${remedy}` }
    : step
}
