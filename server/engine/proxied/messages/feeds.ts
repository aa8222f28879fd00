/** Spreads the work for all subscribers behind proxies over turns: their replays, and their marks. */
import { MESSAGE_BYTES_MAX } from '../../../log/message-log.ts'
import type { Server } from '../../server.ts'
import type { Waiting } from '../../waiting/waiting.ts'
import type { Workshop } from './replay.ts'
import { Vacancies } from './vacancies.ts'

const STEPS_PER_TURN = 20_000
/** A mark costs an idle subscriber a write, so they take turns: this many with each tick of the cron. */
const MARKS_AT_ONCE = 100
/** After so many bytes of messages all get one, so that no mark falls out of the log. */
const MARK_BYTES = MESSAGE_BYTES_MAX / 4
/** Replays that have not advanced in so many turns wait for the cron. */
const IDLE_TURNS_MAX = 100

export interface Follower {
  /** True if it is no longer behind. */
  catchUp(shop: Workshop): boolean
  /** Tells the proxy where it is, if that has changed. */
  mark(): void
}

export class Feeds {
  readonly subscribers: Set<Follower> = new Set()
  readonly behind: Set<Follower> = new Set()
  readonly vacancies: Vacancies
  private readonly shop: Workshop = { steps: 0, indexes: new Map() }
  private idleTurns = 0
  private round = this.subscribers.values()
  private marksDue = 0
  private markedBytes = 0
  private readonly server: Server
  private readonly waiting: Waiting

  constructor(server: Server, waiting: Waiting) {
    this.server = server
    this.waiting = waiting
    this.vacancies = new Vacancies(server, this.shop)
  }

  cron(): void {
    this.marksDue ||= Math.min(MARKS_AT_ONCE, this.subscribers.size)
    this.vacancies.prune()
    if (this.behind.size === 0) this.shop.indexes.clear()
  }

  /** At the end of a turn, before postponed requests are tried again. */
  work(): void {
    if (this.behind.size > 0) this.replay()
    if (this.subscribers.size > 0 && this.server.busy === null) this.mark()
  }

  private replay(): void {
    const { behind, shop } = this
    shop.steps = STEPS_PER_TURN
    for (const feed of behind) if (feed.catchUp(shop)) behind.delete(feed)
    this.idleTurns = shop.steps < STEPS_PER_TURN || behind.size === 0 ? 0 : this.idleTurns + 1
    if (behind.size > 0 && this.idleTurns < IDLE_TURNS_MAX) this.waiting.wakeIn(1)
  }

  private mark(): void {
    const { subscribers } = this
    const { addedBytes } = this.server.messageLog
    if (addedBytes - this.markedBytes > MARK_BYTES) {
      this.markedBytes = addedBytes
      this.marksDue = subscribers.size
    }
    for (let n = 0; n < MARKS_AT_ONCE && this.marksDue > 0; n++, this.marksDue--) {
      const next = this.round.next().value ?? (this.round = subscribers.values()).next().value!
      next.mark()
    }
    if (this.marksDue > 0) this.waiting.wakeIn(1)
  }

  remove(feed: Follower): void {
    this.subscribers.delete(feed)
    this.behind.delete(feed)
  }
}
