/** What must be known of all streams in an arena without a visit to any key. */
import type { Arena } from '../../memory/arena.ts'
import { segmentIndex, wordIndex } from '../../memory/reference.ts'
import { TimeHeap } from '../../memory/time-heap.ts'

/** The word of a producer's block that holds its slot. */
export const PRODUCER_SLOT = 2

/** Producers, by a time that is not later than when their oldest ID is to be forgotten. */
class DueProducers extends TimeHeap {
  protected slotOf(ref: number): number {
    return this.arena.words[segmentIndex(ref)]![wordIndex(ref) + PRODUCER_SLOT]!
  }

  protected setSlot(ref: number, slot: number): void {
    this.arena.words[segmentIndex(ref)]![wordIndex(ref) + PRODUCER_SLOT] = slot
  }

  override remove(ref: number): void {
    super.remove(ref)
    if (this.count === 0) this.dismantle()
  }
}

/** Includes streams that are being loaded, or are removed but not freed yet. */
export interface StreamRegistry {
  readonly due: TimeHeap
  /** Number of streams with a ledger of producers, and of released pending entries. */
  ledgers: number
  released: number
  /** Number of edges in all nodes (`packed/edges.ts`). */
  edges: number
}

const registries = new WeakMap<Arena, StreamRegistry>()

export function streamRegistry(arena: Arena): StreamRegistry {
  let registry = registries.get(arena)
  if (registry === undefined) {
    registry = { due: new DueProducers(arena), ledgers: 0, released: 0, edges: 0 }
    registries.set(arena, registry)
  }
  return registry
}
