/**
 * Deletes, in slices, what migrations leave behind on a primary: the keys of the slots that it has given
 * away or has failed to import, which are hidden meanwhile, and last their marker. A node that begins to
 * serve as a primary searches for the markers that a crash has left.
 */
import { SLOT_COUNT } from '../../../shared/bytes/key-slot.ts'
import { dropSlot } from '../../cluster/routing/drop-slot.ts'
import type { Topology } from '../../cluster/topology.ts'
import type { Engine } from '../../engine/engine.ts'
import { markerKey, readMarker, removeMarker } from './marker.ts'

const KEYS_PER_STEP = 128
const SEARCHED_PER_STEP = 32

interface Leftover {
  /** The slot of the marker. */
  readonly first: number
  /** The slots that are still to be emptied. */
  readonly slots: number[]
  done(): void
}

interface Owners {
  readonly topology: Topology
  isUnclaimed(slot: number): boolean
}

export class Leftovers {
  private readonly engine: Engine
  private readonly topology: Topology
  private readonly owners: Owners
  /** Whether a running job has this slot. */
  private readonly isMoving: (slot: number) => boolean
  private readonly wake: () => void
  private readonly queue: Leftover[] = []
  /** The next slot in which to look for a marker. */
  private searched = SLOT_COUNT
  private wasServing = false
  /** The slots of markers that were found while some of their slots had no owner that claims them. */
  private readonly undecided = new Set<number>()

  constructor(engine: Engine, owners: Owners, isMoving: (slot: number) => boolean, wake: () => void) {
    this.engine = engine
    this.topology = owners.topology
    this.owners = owners
    this.isMoving = isMoving
    this.wake = wake
  }

  /** Takes the slots of a marker. */
  add(slots: readonly number[], done: () => void): void {
    const table = this.engine.server.keyspace.slots
    for (const slot of slots) table.setHidden(slot, this.isForeign(slot))
    this.queue.push({ first: slots[0]!, slots: slots.filter(slot => this.isForeign(slot)), done })
    this.review()
    this.wake()
  }

  private isForeign(slot: number): boolean {
    const { topology } = this
    return topology.owner(slot) !== topology.myself && !topology.importing.has(slot)
  }

  /** After a change of the topology. A replica's keys are its primary's business. */
  review(): void {
    if (!this.topology.myself.isPrimary) {
      for (const { slots, done } of this.queue.splice(0)) {
        for (const slot of slots) this.engine.server.keyspace.slots.setHidden(slot, false)
        done()
      }
    } else if (this.queue.some(({ slots }) => slots.some(slot => !this.isForeign(slot)))) {
      // The slot is back, and must not have old keys.
      while (this.queue.length > 0) this.dropSome()
    }
  }

  /** When the data is loaded: finds the markers before the bus draws conclusions from the keys. */
  recover(): void {
    if (!this.isPrimary) return
    for (this.searched = 0; this.searched < SLOT_COUNT; ) this.searchSome()
  }

  /** Leaves nothing of earlier migrations in these slots. */
  clear(slots: readonly number[]): void {
    const { keyspace } = this.engine.server
    this.tick()
    const isUsed = (slot: number): boolean => keyspace.keysInSlot(slot) > 0 && this.isForeign(slot)
    if (slots.some(isUsed)) while (this.searched < SLOT_COUNT) this.searchSome()
    const wanted = new Set(slots)
    const overlaps = ({ first, slots: own }: Leftover): boolean =>
      [first, ...own].some(slot => wanted.has(slot))
    while (this.queue.some(overlaps)) this.dropSome()
  }

  private get isPrimary(): boolean {
    const { keyspace, loading } = this.engine.server
    return this.topology.myself.isPrimary && !keyspace.state.isReplica && !loading
  }

  /** Called several times a second. */
  tick(): void {
    const isServing = this.isPrimary && this.topology.isUp
    if (isServing && !this.wasServing) this.searched = 0
    this.wasServing = isServing
    if (isServing) for (const slot of [...this.undecided]) this.inspect(slot)
    if (this.hasWork) this.wake()
  }

  private get hasWork(): boolean {
    const any = this.queue.length > 0 || this.searched < SLOT_COUNT
    return any && this.isPrimary && this.engine.server.pauses.until === 0
  }

  /** Works for some tens of microseconds; false when there is nothing to do now. */
  step(): boolean {
    if (!this.hasWork) return false
    if (this.queue.length > 0) this.dropSome()
    else this.searchSome()
    return true
  }

  private dropSome(): void {
    const { engine, queue } = this
    const table = engine.server.keyspace.slots
    const { first, slots, done } = queue[0]!
    const slot = slots.at(-1)
    if (slot === undefined) {
      removeMarker(engine, first)
      queue.shift()
      done()
      return
    }
    const except = slot === first ? table.peek(markerKey(slot)) : 0
    if (dropSlot(engine, slot, { most: KEYS_PER_STEP, except }) > 0) return
    if (slot === first) removeMarker(engine, first)
    table.setHidden(slots.pop()!, false)
  }

  private searchSome(): void {
    const { counts } = this.engine.server.keyspace.slots
    for (let n = 0; n < SEARCHED_PER_STEP; n++) {
      const slot = counts.next(this.searched)
      this.searched = Math.min(slot + 1, SLOT_COUNT)
      if (slot === SLOT_COUNT) return
      this.inspect(slot)
    }
  }

  /** Takes on the marker in a slot, if it has one that belongs to no job. */
  private inspect(first: number): void {
    const { keyspace, logger } = this.engine.server
    const isKnown = this.isMoving(first) || this.queue.some(leftover => leftover.first === first)
    const slots = isKnown ? null : readMarker(keyspace, first)
    this.undecided.delete(first)
    if (slots === null) return
    // Ours may be the only copy, until the operator gives the slots an owner.
    if (slots.some(slot => this.topology.owner(slot) === null || this.owners.isUnclaimed(slot))) {
      this.undecided.add(first)
      return
    }
    logger.notice(`Cleaning up after an interrupted migration of ${slots.length} slots.`)
    const resting = slots.filter(slot => !this.isMoving(slot))
    this.add(resting, () => {})
  }
}
