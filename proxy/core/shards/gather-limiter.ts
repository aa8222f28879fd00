/**
 * Limits how many scatter-gather requests, such as MGET and KEYS, run at a time over all clients. The proxy
 * buffers the shards' replies to such a request, and cannot know their size in advance, so many at once could
 * exceed the budget by far. A request therefore waits for its *turn* before anything is sent.
 */
import type { Budget } from '../budget.ts'
import { WINDOW } from '../flow.ts'

/** The most keys that may be in flight, or an eighth of this while the budget is tight. */
const KEYS_MAX = 512
/** No request counts as more keys than this, so that a huge one does not block all others. */
const WEIGHT_MAX = 64
/** A turn ends after this many ticks, which is a second, even if its request has not finished. */
const TICKS_MAX = 10

export interface Gatherer {
  /** Whether it waits for a shard that is down, or for its client to read. */
  readonly isStalled: boolean
  flushSoon(): void
}

interface Turn {
  readonly weight: number
  /** Whether it needs a shard that is down. */
  readonly wouldStall: () => boolean
  ticks: number
}

export class GatherLimiter {
  private readonly waiting = new Map<Gatherer, Turn>()
  /** Requests that need a shard that is down wait here, so that they do not block the queue. */
  private readonly aside = new Map<Gatherer, Turn>()
  private readonly running = new Map<Gatherer, Turn>()
  private weight = 0
  /**
   * While the budget is exceeded, one request runs at a time, and only if the proxy holds fewer bytes than
   * this. Each second it is set to a little above the current use.
   */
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

  /** Whether the client still waits for its turn. Its `flushSoon` is called when the turn comes. */
  holdsBack(gatherer: Gatherer): boolean {
    return this.waiting.has(gatherer) || this.aside.has(gatherer)
  }

  private begin(gatherer: Gatherer, turn: Turn): void {
    this.running.set(gatherer, turn)
    this.weight += turn.weight
  }

  /** The client's task has ended, or the client has closed. */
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

  /**
   * @param isOverdue admits one even without room, so that memory held by others cannot block all for ever
   */
  private admit(isOverdue = false): void {
    for (const [gatherer, turn] of this.waiting) {
      if (!isOverdue && !this.hasRoom) return
      isOverdue = false
      this.waiting.delete(gatherer)
      this.begin(gatherer, turn)
      gatherer.flushSoon()
    }
  }

  /**
   * Ends the turns of stalled and slow requests, so that others can start. Their bytes still count in the
   * budget.
   */
  tick(isReview: boolean): void {
    if (isReview) this.ceiling = this.budget.bytes + WINDOW
    for (const [gatherer, turn] of this.running)
      if (gatherer.isStalled || ++turn.ticks > TICKS_MAX) this.remove(gatherer)
    this.sortOut(this.budget.isTight ? Number(isReview) : KEYS_MAX)
    this.admit(isReview)
  }

  /**
   * Sorts out the waiting requests that need a shard that is down. Up to `keys` keys of them start without a
   * turn, and the rest move to `aside`. Those whose shards are back return to the queue.
   */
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
