/**
 * Which node serves which slot: all that a request needs to know of the cluster. The bus and the CLUSTER
 * command write it; routing reads it.
 */
import type { ClusterNode } from './cluster-node.ts'

export const SLOT_COUNT = 16384

/** The values of `cluster-preferred-endpoint-type`. */
export type EndpointType = 'ip' | 'hostname' | 'unknown-endpoint'

/** Consecutive slots with one owner. */
export interface OwnedRange<Node> {
  readonly owner: Node
  readonly first: number
  readonly last: number
}

export class Topology<Node extends ClusterNode = ClusterNode> {
  myself: Node
  /** False while `cluster_state` is `fail`. */
  isUp = false
  /** What ends an outage that has lasted, in sentences; otherwise ''. */
  advice = ''
  endpointType: EndpointType = 'ip'
  /** Slots that are moving away from us, with their targets. Changed only through `setMigrating`. */
  readonly migrating = new Map<number, Node>()
  /** Slots that are moving to us, with their sources. Changed only through `setImporting`. */
  readonly importing = new Map<number, Node>()
  /** The nodes of other shards that have keys of a slot after an accepted loss (`core/strays.ts`). */
  strayHolders: ReadonlyMap<number, readonly Node[]> = new Map()
  /** After an accepted loss here: the slots of which another shard has got keys by MIGRATE. */
  arrivingElsewhere: ReadonlySet<number> = new Set()
  /** 1 for each slot that we own and that is wholly here: if `isUp`, its requests need no other check. */
  readonly settled = new Uint8Array(SLOT_COUNT)
  /**
   * Called in a turn, outside scripts, after owners, moving slots, `isUp` or our role have changed: blocked
   * clients and subscribers of shard channels may now be on the wrong node.
   */
  readonly onChange: (() => void)[] = []
  /** Grows with every change of an owner or of a moving slot. */
  version = 0
  private readonly owners = new Array<Node | null>(SLOT_COUNT).fill(null)
  private knownRanges: OwnedRange<Node>[] | null = []

  constructor(myself: Node) {
    this.myself = myself
  }

  owner(slot: number): Node | null {
    return this.owners[slot]!
  }

  /** In the order of the slots. A change makes a new list. */
  ranges(): readonly OwnedRange<Node>[] {
    if (this.knownRanges !== null) return this.knownRanges
    const { owners } = this
    const ranges: OwnedRange<Node>[] = []
    for (let first = 0, last = 0; first < SLOT_COUNT; first = ++last) {
      const owner = owners[first]!
      while (last + 1 < SLOT_COUNT && owners[last + 1] === owner) last++
      if (owner !== null) ranges.push({ owner, first, last })
    }
    return (this.knownRanges = ranges)
  }

  /** Whether the slot belongs to us or to our primary. */
  isOfOurShard(slot: number): boolean {
    return this.owners[slot] === (this.myself.primary ?? this.myself)
  }

  /** The same, and also while a failover has given the slot to a node that we do not follow yet. */
  staysInOurShard(slot: number): boolean {
    return this.isOfOurShard(slot) || this.owner(slot)?.shardId === this.myself.shardId
  }

  /** Whether the slot is migrating or importing. */
  isOpen(slot: number): boolean {
    const { migrating, importing } = this
    return migrating.size + importing.size > 0 && (migrating.has(slot) || importing.has(slot))
  }

  /** Where clients find a node, without the port. '' tells them to use the host that they asked. */
  endpoint(node: ClusterNode, ipv6: boolean): string {
    if (this.endpointType === 'ip') return node.clientIp(ipv6)
    return this.endpointType === 'hostname' ? node.hostname || '?' : ''
  }

  /** `host:port` for MOVED and ASK, to a client with or without TLS. */
  address(node: ClusterNode, tls: boolean, ipv6 = false): string {
    return `${this.endpoint(node, ipv6)}:${node.port(tls)}`
  }

  setOwner(slot: number, node: Node | null): void {
    const former = this.owners[slot]!
    if (former === node) return
    if (former !== null) former.slotCount--
    if (node !== null) node.slotCount++
    this.owners[slot] = node
    this.knownRanges = null
    this.changed(slot)
  }

  setMigrating(slot: number, target: Node | null): void {
    if (target === null) this.migrating.delete(slot)
    else this.migrating.set(slot, target)
    this.changed(slot)
  }

  setImporting(slot: number, source: Node | null): void {
    if (source === null) this.importing.delete(slot)
    else this.importing.set(slot, source)
    this.changed(slot)
  }

  setStrayHolders(holders: ReadonlyMap<number, readonly Node[]>): void {
    const slots = [...this.strayHolders.keys(), ...holders.keys()]
    this.strayHolders = holders
    for (const slot of slots) this.changed(slot)
  }

  setArrivingElsewhere(arriving: ReadonlySet<number>): void {
    const slots = this.arrivingElsewhere.symmetricDifference(arriving)
    this.arrivingElsewhere = arriving
    for (const slot of slots) this.changed(slot)
  }

  private changed(slot: number): void {
    const isOurs = this.owners[slot] === this.myself
    const isWhole = !this.strayHolders.has(slot) && !this.arrivingElsewhere.has(slot)
    this.settled[slot] = isOurs && !this.isOpen(slot) && isWhole ? 1 : 0
    this.version++
  }
}
