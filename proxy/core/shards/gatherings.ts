/**
 * A *gathering* is an errand whose reply is made of the lists of several shards, as for MGET and KEYS. The
 * proxy holds all of them until the last has come, and learns their size only then. So gatherings take turns,
 * and the others wait before they have asked for anything.
 */
import type { Budget } from '../budget.ts'

/** So many keys may be under way, and an eighth of that while the budget is tight. */
const KEYS_MAX = 512
/** No gathering counts for more, so that a huge one stops no other. */
const WEIGHT_MAX = 64

export interface Gatherer {
  /** It waits for a shard that is down, or for its client to read. */
  readonly isStalled: boolean
  flushSoon(): void
}

export class Gatherings {
  /** Each with its weight. */
  private readonly waiting = new Map<Gatherer, number>()
  private readonly running = new Map<Gatherer, number>()
  private weight = 0
  private readonly budget: Budget

  constructor(budget: Budget) {
    this.budget = budget
  }

  private get hasRoom(): boolean {
    const { isTight, isUsedUp } = this.budget
    return !isUsedUp && this.weight < (isTight ? KEYS_MAX / 8 : KEYS_MAX)
  }

  enter(gatherer: Gatherer, keys: number): void {
    const weight = Math.min(keys, WEIGHT_MAX)
    if (this.waiting.size === 0 && this.hasRoom) this.begin(gatherer, weight)
    else this.waiting.set(gatherer, weight)
  }

  /** If so, it is flushed when its turn has come. */
  holdsBack(gatherer: Gatherer): boolean {
    return this.waiting.has(gatherer)
  }

  private begin(gatherer: Gatherer, weight: number): void {
    this.running.set(gatherer, weight)
    this.weight += weight
  }

  /** It has its reply, or is closed. */
  end(gatherer: Gatherer): void {
    this.waiting.delete(gatherer)
    this.weight -= this.running.get(gatherer) ?? 0
    this.running.delete(gatherer)
    this.admit()
  }

  /** @param isOverdue one begins even without room, so that what others hold stops none for good */
  private admit(isOverdue = false): void {
    for (const [gatherer, weight] of this.waiting) {
      if (!isOverdue && !this.hasRoom) return
      isOverdue = false
      this.waiting.delete(gatherer)
      this.begin(gatherer, weight)
      gatherer.flushSoon()
    }
  }

  /** One that is stalled keeps no other waiting, but its bytes still count. */
  tick(isReview: boolean): void {
    for (const [gatherer, weight] of this.running) {
      if (!gatherer.isStalled) continue
      this.weight -= weight
      this.running.delete(gatherer)
    }
    this.admit(isReview)
  }
}
