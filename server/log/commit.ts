/**
 * With quorum writes: the offset up to which the log is committed, and the replies that wait for it. A reply
 * that shows data leaves when everything logged before it is committed, and on a primary only while that has
 * its lease. So no reply shows a write that a failover could undo.
 */
import type { Client } from '../../shared/client/client.ts'
import type { Keeper } from '../../shared/ports/transport.ts'
import type { CommandLog } from './command-log.ts'

/** What the replies depend on besides the offset; set by server/quorum. */
export interface CommitRule {
  /** Whether what is sent to that client now shows data, and so has to wait. */
  applies(client: Client): boolean
  /** Whether everything that the replies made so far show is logged: no command is running. */
  isLogged(): boolean
  /** Whether replies may leave now, as far as the lease is concerned. */
  mayReply(): boolean
  /** Monotonic ms. */
  now(): number
  /** The first reply has begun to wait. */
  began(): void
}

/** The replies of one connection. */
export interface CommitWaiter {
  /** Number of its pieces that wait here. */
  uncommitted: number
  /** A piece no longer waits here; `logged` is the end of the client's last change before it. */
  committed(keeper: Keeper, logged: number): void
}

interface Piece {
  readonly waiter: CommitWaiter
  readonly keeper: Keeper
  readonly logged: number
  readonly since: number
  /** Infinite until the command that made it has ended. */
  offset: number
}

export class Commit {
  /** Null without quorum writes. */
  rule: CommitRule | null = null
  /** Everything before this offset is on a majority; -1 while that is unknown. */
  offset = -1
  /** `offset` at the last `tick`. */
  recentOffset = -1
  /** For how long the commit offset has not reached an end of the log, ms. */
  stalledMs = 0
  /** Totals: pieces that have waited, for how long, and connections that were closed instead. */
  waits = 0
  waitedMs = 0
  givenUp = 0
  private awaited = -1
  private pieces: Piece[] = []
  private readonly log: CommandLog

  constructor(log: CommandLog) {
    this.log = log
  }

  /** Whether quorum writes are on. */
  get isEnforced(): boolean {
    return this.rule !== null
  }

  /** Number of pieces that wait. */
  get waiting(): number {
    return this.pieces.length
  }

  /** Whether what is sent to the client now has to wait. */
  holds(client: Client): boolean {
    const { rule } = this
    if (rule === null || !rule.applies(client)) return false
    return !rule.isLogged() || this.log.end > this.offset || !rule.mayReply()
  }

  keep(waiter: CommitWaiter, keeper: Keeper, logged: number): void {
    const rule = this.rule!
    const offset = rule.isLogged() ? this.log.end : Number.POSITIVE_INFINITY
    waiter.uncommitted++
    this.pieces.push({ waiter, keeper, logged, offset, since: rule.now() })
    if (this.pieces.length === 1 || offset > this.log.end) rule.began()
  }

  advance(offset: number): void {
    this.offset = Math.max(this.offset, offset)
    if (this.hasCaughtUp) this.stalledMs = 0
    this.release()
  }

  /** Between commands: the pieces of those that have ended get their offset. */
  settle(): void {
    const { end } = this.log
    for (const piece of this.pieces) if (piece.offset > end) piece.offset = end
    this.release()
  }

  /** Lets the replies leave that may. */
  release(): void {
    const { offset, pieces, rule } = this
    if (pieces.length === 0 || pieces[0]!.offset > offset || !rule!.mayReply()) return
    let count = 1
    while (count < pieces.length && pieces[count]!.offset <= offset) count++
    this.pass(count, rule!.now())
  }

  private pass(count: number, now: number): void {
    this.waits += count
    for (const { waiter, keeper, logged, since } of this.pieces.splice(0, count)) {
      this.waitedMs += now - since
      waiter.uncommitted--
      waiter.committed(keeper, logged)
    }
  }

  private get hasCaughtUp(): boolean {
    return this.offset >= 0 && this.offset >= Math.min(this.awaited, this.log.end)
  }

  /** `elapsedMs` since the last call. */
  tick(elapsedMs: number): void {
    this.recentOffset = this.offset
    if (this.hasCaughtUp) {
      this.awaited = this.log.end
      this.stalledMs = 0
    } else this.stalledMs += elapsedMs
  }

  /** Nobody knows whether these writes will be committed: closes their connections, and returns how many. */
  giveUp(): number {
    for (const { waiter } of this.pieces) waiter.uncommitted--
    const keepers = new Set(this.pieces.splice(0).map(({ keeper }) => keeper))
    for (const keeper of keepers) keeper.destroy()
    this.givenUp += keepers.size
    return keepers.size
  }

  /** The offsets known so far belong to another history. */
  forget(): void {
    this.giveUp()
    this.offset = -1
    this.recentOffset = -1
    this.awaited = -1
  }

  /** Quorum writes are switched off. */
  end(): void {
    const { rule } = this
    this.rule = null
    if (rule !== null) this.pass(this.pieces.length, rule.now())
    this.forget()
    this.stalledMs = 0
  }
}
