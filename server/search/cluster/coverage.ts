/**
 * For which slots a shard's part of a query is complete (docs/internals/search-cluster.md). A query takes
 * time, and a slot may begin or end to move meanwhile. So the shard looks at its slots before and after, and
 * claims only those whose keys it cannot have missed.
 */
import { keySlot, SLOT_COUNT, slotOfName } from '../../../shared/bytes/key-slot.ts'
import { latin1 } from '../../../shared/bytes/text.ts'
import type { ClusterNode } from '../../cluster/cluster-node.ts'
import { formatRanges, parseRanges } from '../../cluster/slot-ranges.ts'
import type { Topology } from '../../cluster/topology.ts'
import type { Server } from '../../engine/server.ts'
import type { Budget } from '../aggregate/budget.ts'
import { bytesOf } from '../aggregate/value.ts'
import { SearchError } from '../error.ts'
import type { Ask, Claims, Part } from './protocol.ts'

/** A slot that the node serves: at rest, open for MIGRATE to that node, or from another. */
type Holding = 'settled' | ClusterNode | 'arriving'

export function slotsIn(ranges: string): number[] {
  const slots = ranges === '' ? [] : parseRanges(ranges)
  if (slots === null) throw new SearchError('ERR The ranges of slots are malformed')
  return slots
}

/** The topology as queries need it. Most queries come while it rests, and then look at no single slot. */
export class SlotMap {
  readonly topology: Topology
  private readonly server: Server
  private version = -1
  private ranges = new Map<ClusterNode, string>()
  private mayHaveStrays = true

  constructor(server: Server, topology: Topology) {
    this.server = server
    this.topology = topology
  }

  /** The ranges of each owner. */
  owners(): ReadonlyMap<ClusterNode, string> {
    const { topology } = this
    if (this.version === topology.version) return this.ranges
    const groups = Map.groupBy(topology.ranges(), ({ owner }) => owner)
    this.ranges = new Map(
      groups
        .entries()
        .map(([owner, all]) => [owner, all.map(({ first, last }) => `${first}-${last}`).join(' ')]),
    )
    this.version = topology.version
    this.mayHaveStrays = true
    return this.ranges
  }

  /** Whether a slot of this node is open for MIGRATE, or paused for its commit. */
  get isMoving(): boolean {
    const { migrating, importing } = this.topology
    return migrating.size + importing.size + this.server.migratingKeys.pausedSlots.size > 0
  }

  /** Whether this node has the documents of the whole cluster. */
  get isAlone(): boolean {
    const { myself } = this.topology
    return (myself.primary ?? myself).slotCount === SLOT_COUNT && !this.isMoving
  }

  /** Whether these are all our slots, none is moving, and all keys that can be seen here are in them. */
  restsWith(ranges: string): boolean {
    const { keyspace } = this.server
    if (this.owners().get(this.topology.myself) !== ranges || this.isMoving) return false
    this.mayHaveStrays &&= this.topology.settled.some(
      (isOurs, slot) =>
        isOurs === 0 && keyspace.slots.counts.of(slot) > 0 && !keyspace.slots.hidden.has(slot),
    )
    return !this.mayHaveStrays
  }

  heldNames(slot: number): string[] {
    return this.server.router!.openSlots.heldNames(slot)
  }

  /** A slot that is paused for its commit may already be served by its next owner. */
  holding(slot: number): Holding | null {
    const { topology, server } = this
    if (server.migratingKeys.pausedSlots.has(slot) || server.keyspace.slots.hidden.has(slot)) return null
    if (topology.owner(slot) === topology.myself) return topology.migrating.get(slot) ?? 'settled'
    return topology.importing.has(slot) ? 'arriving' : null
  }
}

/** One part of a query while slots move: which keys belong to it, and how many match in each slot. */
export class Coverage {
  private readonly map: SlotMap
  private readonly budget: Budget
  private readonly held: ReadonlySet<string>
  private readonly before = new Array<Holding | null>(SLOT_COUNT).fill(null)
  private readonly counts = new Uint32Array(SLOT_COUNT)
  /** The matches of the slots in which another node may have the same. */
  private readonly listed = new Map<number, Set<string>>()

  constructor(map: SlotMap, { fresh, begun, held }: Ask, budget: Budget) {
    this.held = new Set(held)
    this.map = map
    this.budget = budget
    const add = (slot: number, isBegun: boolean): void => {
      const holding = map.holding(slot)
      // The target of a migration is asked only after its source has answered.
      if (holding === null || (holding === 'arriving' && !isBegun)) return
      this.before[slot] = holding
      if (isBegun || holding !== 'settled') this.listed.set(slot, new Set())
    }
    for (const slot of slotsIn(fresh)) add(slot, false)
    for (const slot of slotsIn(begun)) add(slot, true)
  }

  includes(key: Uint8Array): boolean {
    const holding = this.before[keySlot(key, 0, key.length)]
    return holding !== null && !(holding === 'arriving' && this.held.has(latin1(key)))
  }

  /** See `Count`. */
  count(key: string, change: 1 | -1 = 1): void {
    const slot = slotOfName(key)
    const keys = this.listed.get(slot)
    if (keys === undefined) this.counts[slot]! += change
    else if (change < 0) keys.delete(key)
    else {
      this.budget.take(bytesOf(key))
      keys.add(key)
    }
  }

  /** When the query has ended. */
  finish(): Omit<Part, 'items'> {
    const [settled, arriving]: number[][] = [[], []]
    const leaving: Claims['leaving'][number][] = []
    const keys: string[][] = []
    let total = 0
    for (let slot = 0; slot < SLOT_COUNT; slot++) {
      const before = this.before[slot] ?? null
      if (before === null) continue
      const after = this.map.holding(slot)
      if (before === 'arriving' && (after === 'arriving' || after === 'settled')) arriving.push(slot)
      else if (before !== after) continue
      else if (typeof before === 'string') settled.push(slot)
      else leaving.push([slot, before.id])
      total += this.counts[slot]!
      if (this.listed.has(slot)) keys.push([...this.listed.get(slot)!])
    }
    const held = leaving.flatMap(([slot]) => this.map.heldNames(slot))
    const claims = {
      settled: formatRanges(settled),
      arriving: formatRanges(arriving),
      leaving,
      ...(held.length > 0 && { held }),
    }
    return { claims, total, keys: keys.flat() }
  }
}
