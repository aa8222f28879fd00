/**
 * A *gathering* is an errand whose reply is made of the lists of several shards, as for MGET and KEYS. The
 * proxy holds all of them until the last has come, and learns their size only then. So gatherings take turns,
 * and the others wait before they have asked for anything.
 */
import type { Budget } from '../budget.ts'
import { WINDOW } from '../flow.ts'

/** So many keys may be under way, and an eighth of that while the budget is tight. */
const KEYS_MAX = 512
/** No gathering counts for more, so that a huge one stops no other. */
const WEIGHT_MAX = 64
/** A turn ends after a second, whatever its gathering waits for. */
const TICKS_MAX = 10

export interface Gatherer {
  /** It waits for a shard that is down, or for its client to read. */
  readonly isStalled: boolean
  flushSoon(): void
}

interface Turn {
  readonly weight: number
  /** Whether it needs a shard that is down. */
  readonly wouldStall: () => boolean
  ticks: number
}

export class Gatherings {
  private readonly waiting = new Map<Gatherer, Turn>()
  /** Those that would stall wait in a line of their own. */
  private readonly aside = new Map<Gatherer, Turn>()
  private readonly running = new Map<Gatherer, Turn>()
  private weight = 0
  /** Beyond the budget they run one at a time, until the proxy has so many bytes. It rises each second. */
  private ceiling = 0
  private readonly budget: Budget

  constructor(budget: Budget) {
    this.budget = budget
  }

  private get hasRoom(): boolean {
    const { bytes, isTight, isUsedUp } = this.budget
    if (isUsedUp) return this.weight === 0 && bytes < this.ceiling
    return this.weight < (isTight ? KEYS_MAX / 8 : KEYS_MAX)
  }

  enter(gatherer: Gatherer, keys: number, wouldStall: () => boolean): void {
    const turn = { weight: Math.min(keys, WEIGHT_MAX), wouldStall, ticks: 0 }
    if (this.waiting.size === 0 && this.hasRoom) this.begin(gatherer, turn)
    else this.waiting.set(gatherer, turn)
  }

  /** If so, it is flushed when its turn has come. */
  holdsBack(gatherer: Gatherer): boolean {
    return this.waiting.has(gatherer) || this.aside.has(gatherer)
  }

  private begin(gatherer: Gatherer, turn: Turn): void {
    this.running.set(gatherer, turn)
    this.weight += turn.weight
  }

  /** It has its reply, or is closed. */
  end(gatherer: Gatherer): void {
    this.remove(gatherer)
    this.admit()
  }

  private remove(gatherer: Gatherer): void {
    this.weight -= this.running.get(gatherer)?.weight ?? 0
    this.waiting.delete(gatherer)
    this.aside.delete(gatherer)
    this.running.delete(gatherer)
  }

  /** @param isOverdue one begins even without room, so that what others hold stops none for good */
  private admit(isOverdue = false): void {
    for (const [gatherer, turn] of this.waiting) {
      if (!isOverdue && !this.hasRoom) return
      isOverdue = false
      this.waiting.delete(gatherer)
      this.begin(gatherer, turn)
      gatherer.flushSoon()
    }
  }

  /** One that is stalled or slow keeps no other waiting, but its bytes still count. */
  tick(isReview: boolean): void {
    if (isReview) this.ceiling = this.budget.bytes + WINDOW
    for (const [gatherer, turn] of this.running)
      if (gatherer.isStalled || ++turn.ticks > TICKS_MAX) this.remove(gatherer)
    this.sortOut(this.budget.isTight ? Number(isReview) : KEYS_MAX)
    this.admit(isReview)
  }

  /** Of those that would stall, so many keys begin without a turn, and the rest step aside. */
  private sortOut(keys: number): void {
    for (const [gatherer, turn] of [...this.aside, ...this.waiting]) {
      this.remove(gatherer)
      if (!turn.wouldStall()) this.waiting.set(gatherer, turn)
      else if (keys <= 0) this.aside.set(gatherer, turn)
      else {
        keys -= turn.weight
        gatherer.flushSoon()
      }
    }
  }
}
