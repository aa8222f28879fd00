/**
 * What has happened in the cluster since this node started, for the topology page. It compares the node's
 * table from time to time; unlike the log, that shows no data and speaks of addresses.
 */
import type { Cluster } from '../cluster/cluster.ts'
import { NodeFlag } from '../cluster/cluster-node.ts'
import type { GossipNode } from '../cluster/core/state.ts'
import { addressOf, nameOf } from '../cluster/shown-names.ts'

export const CLUSTER_LOOK_MS = 200
const KEPT = 100
/** A reshard changes the slots all the time, so their number is told when it has stood for so many looks. */
const STEADY_LOOKS = 10

export const EVENT_KINDS = ['joined', 'left', 'silent', 'back', 'failover', 'slots'] as const

interface ClusterEvent {
  readonly id: number
  /** ISO 8601. */
  readonly at: string
  readonly kind: (typeof EVENT_KINDS)[number]
  readonly text: string
}

interface Known {
  name: string
  isSilent: boolean
  /** Whom it has followed since it last had slots. */
  followed: GossipNode | null
  slots: number
  toldSlots: number
  steadyLooks: number
}

export class ClusterEvents {
  /** The oldest first. */
  readonly latest: ClusterEvent[] = []
  private readonly cluster: Cluster
  private readonly known = new Map<GossipNode, Known>()

  constructor(cluster: Cluster) {
    this.cluster = cluster
    // The table is still that of nodes.conf, so what has changed while the node was down is told too.
    this.look()
  }

  /** To be called every CLUSTER_LOOK_MS. */
  look(): void {
    const isFirst = this.known.size === 0
    for (const node of this.cluster.state.members.values()) {
      if (node.has(NodeFlag.handshake)) continue
      if (!this.known.has(node)) {
        const [name, slots] = [nameOf(node), node.slotCount]
        this.known.set(node, {
          name,
          isSilent: false,
          followed: null,
          slots,
          toldSlots: slots,
          steadyLooks: 0,
        })
        if (!isFirst) this.tell('joined', `${name} has joined`)
      }
    }
    // A death is told before the failover that it has caused.
    for (const [node, known] of this.known) this.lookAtPresence(node, known)
    for (const [node, known] of this.known) this.lookAtSlots(node, known)
  }

  private lookAtPresence(node: GossipNode, known: Known): void {
    known.name = addressOf(node) || known.name
    if (this.cluster.node(node.id) !== node) {
      this.known.delete(node)
      this.tell('left', `${known.name} has left`)
    } else if (known.isSilent !== (node.isFailing || node.isGone)) {
      known.isSilent = !known.isSilent
      if (known.isSilent) this.tell('silent', `${known.name} does not answer`)
      else this.tell('back', `${known.name} answers again`)
    }
  }

  private lookAtSlots(node: GossipNode, known: Known): void {
    const slots = node.slotCount
    known.steadyLooks = slots === known.slots ? known.steadyLooks + 1 : 0
    known.slots = slots
    if (slots === 0) {
      known.followed = node.primary ?? known.followed
      return
    }
    // A replica may also have been reset, and have got the slots of a new shard.
    if (known.followed?.slotCount === 0) {
      this.tell('failover', `${known.name} has taken over from ${nameOf(known.followed)}`)
      known.toldSlots = slots
    } else if (slots !== known.toldSlots && known.steadyLooks >= STEADY_LOOKS) {
      this.tell('slots', `${known.name} has ${slots} slot${slots === 1 ? '' : 's'} now`)
      known.toldSlots = slots
    }
    known.followed = null
  }

  private tell(kind: ClusterEvent['kind'], text: string): void {
    this.latest.push({ id: (this.latest.at(-1)?.id ?? 0) + 1, at: new Date().toISOString(), kind, text })
    if (this.latest.length > KEPT) this.latest.shift()
  }
}
