/**
 * Deletes, in slices, what migrations leave behind on a primary: the keys of the slots that it has given
 * away or has failed to import, which are hidden meanwhile, and last their marker.
 */

import type { Engine } from '../../engine/engine.ts'
import type { Cluster } from '../cluster.ts'
import { claimantOf } from '../core/ownership/slot-commit.ts'
import { dropSlot } from '../routing/drop-slot.ts'
import type { Topology } from '../topology.ts'
import { readMarker, removeMarker } from './marker.ts'

const KEYS_PER_STEP = 128

interface Leftover {
  /** The slot that names the marker. */
  readonly first: number
  /** The slots that are still to be emptied. */
  readonly slots: number[]
  done(): void
}

interface Parts {
  readonly engine: Engine
  readonly cluster: Cluster
  readonly shardLog: { mayLog(): boolean }
  wake(): void
}

export class Leftovers {
  private readonly parts: Parts
  private readonly engine: Engine
  private readonly topology: Topology
  /** Whether a running job has this slot. */
  private readonly isMoving: (slot: number) => boolean
  private readonly queue: Leftover[] = []
  /** Markers that were found while some of their slots had no owner that claims them; with those hidden. */
  private readonly undecided = new Map<number, readonly number[]>()

  constructor(parts: Parts, isMoving: (slot: number) => boolean) {
    this.parts = parts
    this.engine = parts.engine
    this.topology = parts.cluster.topology
    this.isMoving = isMoving
  }

  /** Takes the slots of a marker. */
  add(slots: readonly number[], done: () => void): void {
    const table = this.engine.server.keyspace.slots
    for (const slot of slots) table.setHidden(slot, this.isForeign(slot))
    this.queue.push({ first: slots[0]!, slots: slots.filter(slot => this.isForeign(slot)), done })
    this.parts.wake()
  }

  /**
   * We lead a sync set and have no lease, and another node of our shard announces a later term. The topology
   * names that node until we answer, but the keys are still the shard's only ones. So a change of the leader
   * makes no slot foreign: only the slot register does.
   */
  private isForeign(slot: number): boolean {
    const { topology } = this
    if (this.parts.cluster.state.register.get(slot)?.shard === topology.myself.shardId) return false
    return topology.owner(slot) !== topology.myself && !topology.importing.has(slot)
  }

  /** A replica's keys are its primary's business. */
  forget(): void {
    for (const first of [...this.undecided.keys()]) this.decide(first)
    for (const { slots, done } of this.queue.splice(0)) {
      for (const slot of slots) this.engine.server.keyspace.slots.setHidden(slot, false)
      done()
    }
  }

  /** After a change of the topology. */
  review(): void {
    const isBack = this.queue.some(({ slots }) => slots.some(slot => !this.isForeign(slot)))
    if (isBack && this.parts.shardLog.mayLog()) {
      // It must not have old keys.
      while (this.queue.length > 0) this.dropSome()
    }
  }

  /** Whether the marker with this first slot is still to be deleted. */
  has(slot: number): boolean {
    return this.queue.some(({ first }) => first === slot)
  }

  /** Whether keys of this slot are still to be deleted. */
  covers(slot: number): boolean {
    return this.queue.some(({ slots }) => slots.includes(slot))
  }

  /** Leaves nothing of earlier migrations in these slots. */
  clear(slots: readonly number[]): void {
    this.tick()
    const wanted = new Set(slots)
    const overlaps = ({ first, slots: own }: Leftover): boolean =>
      [first, ...own].some(slot => wanted.has(slot))
    while (this.queue.some(overlaps)) this.dropSome()
  }

  /** Called several times a second. */
  tick(): void {
    if (this.topology.isUp) for (const slot of [...this.undecided.keys()]) this.inspect(slot)
    if (this.queue.length > 0) this.parts.wake()
  }

  /** Works for some tens of microseconds; false when there is nothing to do now. */
  step(): boolean {
    if (this.queue.length === 0 || !this.parts.shardLog.mayLog()) return false
    this.dropSome()
    return true
  }

  private dropSome(): void {
    const { engine, queue } = this
    const table = engine.server.keyspace.slots
    const { first, slots, done } = queue[0]!
    const slot = slots.at(-1)
    if (slot === undefined) {
      removeMarker(engine.server.metadata, first)
      queue.shift()
      done()
      return
    }
    if (dropSlot(engine, slot, { most: KEYS_PER_STEP }) > 0) return
    table.setHidden(slots.pop()!, false)
  }

  private decide(first: number): void {
    const table = this.engine.server.keyspace.slots
    for (const slot of this.undecided.get(first) ?? []) if (!this.isMoving(slot)) table.setHidden(slot, false)
    this.undecided.delete(first)
  }

  /** Takes on the marker with this first slot, if there is one that belongs to no job. */
  inspect(first: number): void {
    const { keyspace, logger, metadata } = this.engine.server
    const slots = this.isMoving(first) || this.has(first) ? undefined : readMarker(metadata, first)?.slots
    this.decide(first)
    if (slots === undefined) return
    // Ours may be the only copy, until the operator gives the slots an owner.
    if (slots.some(slot => claimantOf(this.parts.cluster.state, slot) === null)) {
      // Those that are on their way between two other nodes must not pass for keys that MIGRATE has brought.
      const hidden = slots.filter(
        slot => this.topology.owner(slot) !== null && this.isForeign(slot) && !this.isMoving(slot),
      )
      for (const slot of hidden) keyspace.slots.setHidden(slot, true)
      this.undecided.set(first, hidden)
      return
    }
    logger.notice(`Cleaning up after an interrupted migration of ${slots.length} slots.`)
    const resting = slots.filter(slot => !this.isMoving(slot))
    this.add(resting, () => {})
  }
}
