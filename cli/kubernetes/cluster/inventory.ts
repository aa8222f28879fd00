/** Which pod is which node of the cluster, from what the pods have said. Nothing here talks to one. */
import type { NodeLine } from '../../../server/cluster/nodes-file.ts'
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { clusterOf, ownLine } from '../../core/deployment/cluster.ts'
import {
  answers,
  type Cluster,
  type ClusterNode,
  contactAt,
  type Server,
  unheard,
} from '../../core/deployment/model.ts'
import { Mistake } from '../../core/errors/mistake.ts'
import { knows } from '../../jobs/cluster/nodes.ts'
import type { ShardSet } from './stateful-sets.ts'

export interface AskedPod extends Server {
  /** `holdfast-shard-2-0` */
  readonly name: string
  readonly shard: ShardSet
}

/** A pod that has told its table. */
export type HeardPod = AskedPod & ClusterNode

export interface Inventory {
  readonly pods: readonly AskedPod[]
  readonly heard: readonly HeardPod[]
  /** Those of `heard` that the cluster knows. None as long as no pod knows an owner for every slot. */
  readonly members: readonly HeardPod[]
  /** All nodes that a member knows, and the owners of the slots. */
  readonly cluster: Cluster
}

/** Null if the pod has not answered. Its name may still lead to its former address, and there to another. */
export function heardOf(pod: AskedPod): HeardPod | null {
  const line = ownLine(pod)
  return line?.hostname === pod.host ? { ...pod, id: line.id, where: pod.name, line } : null
}

export function inventoryOf(pods: readonly AskedPod[]): Inventory {
  const heard = pods.flatMap(pod => heardOf(pod) ?? [])
  // A volume may be from another time or another cluster: the cluster is what most pods agree on.
  const acquaintances = new Map(
    heard.filter(knowsAllSlots).map(pod => {
      return [pod, heard.filter(other => knows(pod, other.id) && knows(other, pod.id)).length] as const
    }),
  )
  const [anchor] = [...acquaintances].sort((a, b) => b[1] - a[1])[0] ?? []
  const members = heard.filter(pod => anchor !== undefined && knows(anchor, pod.id))
  const lines = Map.groupBy(
    members.flatMap(({ table }) => table!.lines),
    ({ id }) => id,
  )
  const nodes = [...lines].map(([id, said]) => heard.find(pod => pod.id === id) ?? silentNode(said))
  return { pods, heard, members, cluster: clusterOf(nodes) }
}

function knowsAllSlots({ table }: HeardPod): boolean {
  const ranges = table!.lines.flatMap(({ slots }) => slots)
  return ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0) === SLOT_COUNT
}

/** A node as the others see it: with its latest claim, and as connected if any has a link to it. */
function silentNode(said: readonly NodeLine[]): ClusterNode {
  const latest = said.toSorted(
    (a, b) => Number(b.configEpoch - a.configEpoch) || b.slots.length - a.slots.length,
  )[0]!
  const hostname = said.find(line => line.hostname !== '')?.hostname ?? ''
  const where = hostname.split('.')[0] || latest.id
  const line = { ...latest, hostname, isConnected: said.some(({ isConnected }) => isConnected) }
  const contact = contactAt('server', { host: hostname || latest.ip, port: latest.tcpPort })
  return { ...unheard(contact, new Mistake(`${where} does not answer.`)), id: latest.id, where, line }
}

/** The pod that is this node, or was. */
export function podOf({ pods }: Inventory, { line }: ClusterNode): AskedPod | undefined {
  return pods.find(({ host }) => host === line.hostname)
}

/** Whether its pod answers as another node: it has lost its volume, and will never be this node again. */
export function isReplaced({ heard }: Inventory, { id, line }: ClusterNode): boolean {
  return heard.some(pod => pod.host === line.hostname && pod.id !== id)
}

/** Whether nobody reaches it, and it has no pod that could bring it back. */
export function isRemoved(inventory: Inventory, node: ClusterNode): boolean {
  if (answers(node) || node.line.isConnected) return false
  return node.line.hostname === ''
    ? inventory.heard.length === inventory.pods.length
    : !podOf(inventory, node)
}
