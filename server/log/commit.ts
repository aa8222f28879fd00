/**
 * With quorum writes: the offset up to which the log is committed, and the replies that wait for it. A reply
 * that shows data leaves when the writes that it shows are committed, and on a primary only while that has
 * its lease. So no reply shows a write that a failover could undo.
 *
 * What a reply waits for is fixed when its command runs, in `Client.awaited`. Replies are sent later, and the
 * requests in between (CLIENT QUORUM OFF, RESET, CONFIG SET) must not release them.
 */

import { type Client, clientState } from '../../shared/client/client.ts'
import { isSentinel } from '../../shared/client/peers.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { SendBatch } from '../../shared/net/send-batch.ts'
import type { Keeper } from '../../shared/ports/transport.ts'
import type { Args } from '../../shared/resp/args.ts'
import { ChangedKeys } from './changed-keys.ts'
import type { CommandLog } from './command-log.ts'

/** Besides an offset, a reply may wait for nothing, or for the end of the log after its command. */
export const NOTHING = -1
export const EVERYTHING: number = Number.POSITIVE_INFINITY

/** What a replica says of its clients in REPLCONF ACK. */
export const Readers = { some: 0, waiting: 1, none: 2 } as const
/** A server has readers for this long after it has shown data. */
const READERS_MS = 60_000

const UNFINISHED = clientState.blocked | clientState.replying

/** How long a busy server may take to copy, store and sync so many bytes, without a sign of progress; ms. */
export function workMs(bytes: number): number {
  return (20 * bytes) / 2 ** 20
}

/** What the replies depend on besides the offset; set by server/quorum. */
export interface CommitRule {
  /** Whether the data that this client is shown from now on has to be committed. */
  applies(client: Client): boolean
  /** Whether everything that the replies made so far show is logged: no command is running. */
  isLogged(): boolean
  /** Whether replies may leave now, as far as the lease is concerned. */
  mayReply(): boolean
  /** Monotonic ms. */
  now(): number
  /** The first reply has begun to wait. */
  began(): void
  /** Asks for a turn; see `Commit.watch`. */
  wake(): void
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
  /** `EVERYTHING` until the command that made it has ended. */
  offset: number
}

export class Commit {
  /** Null without quorum writes. */
  rule: CommitRule | null = null
  changes: ChangedKeys | null = null
  /** Everything before this offset is on a majority; -1 while that is unknown. */
  offset = -1
  /** `offset` at the last `tick`. */
  recentOffset = -1
  /** For how long something has been uncommitted and nothing has advanced, ms. */
  stalledMs = 0
  /** The end of the log when the commit offset last had reached an earlier target. */
  target = -1
  /** The bytes that were committed between two calls of `tick`, lately. */
  pace = 0
  /** Totals: pieces that have waited, for how long, and connections that were closed instead. */
  waits = 0
  waitedMs = 0
  givenUp = 0
  /** For how long no client has been shown data, ms. */
  unreadMs: number = READERS_MS
  private hasAdvanced = false
  /** For how long nothing has advanced, ms. */
  private idleMs = 0
  private isWatched = false
  /** By their offsets, and those of one connection in their order. */
  private readonly pieces: Piece[] = []
  private readonly log: CommandLog
  private readonly batch: SendBatch

  constructor(log: CommandLog, batch: SendBatch) {
    this.log = log
    this.batch = batch
  }

  /** Whether quorum writes are on. */
  get isEnforced(): boolean {
    return this.rule !== null
  }

  /** Number of pieces that wait. */
  get waiting(): number {
    return this.pieces.length
  }

  get readers(): number {
    return this.waiting > 0 ? Readers.waiting : this.unreadMs < READERS_MS ? Readers.some : Readers.none
  }

  /** Quorum writes are on. */
  begin(rule: CommitRule): void {
    this.rule = rule
    this.changes ??= new ChangedKeys()
  }

  /** The running command of that client has changed data. */
  changed(client: Client, entry: CommandEntry, args: Args): void {
    if (this.changes === null) return
    this.changes.add(entry, args)
    if (client.awaited !== NOTHING) client.awaited = EVERYTHING
  }

  /** Something that is no key has changed, maybe by a command of that client. */
  changedAll(client: Client | null): void {
    if (this.changes === null) return
    this.changes.addAll()
    if (client !== null && client.awaited !== NOTHING) client.awaited = EVERYTHING
  }

  /** The server itself has removed these keys or fields of them, maybe because that client has looked. */
  removed(client: Client | null, keys: readonly Uint8Array[]): void {
    if (this.changes === null) return
    for (const key of keys) this.changes.addKey(key, 0, key.length)
    if (client !== null && client.awaited !== NOTHING) client.awaited = EVERYTHING
  }

  /** The reply to the running request may show any write, although its command's flags do not say so. */
  showsAll(client: Client): void {
    if (this.rule?.applies(client)) client.awaited = EVERYTHING
  }

  /** The offset that what is sent to the client now has to wait for, `EVERYTHING`, or `NOTHING`. */
  due(client: Client): number {
    const { rule } = this
    if (rule === null) return NOTHING
    if (client.hasMessages && !isSentinel(client)) this.unreadMs = 0
    const awaited = client.hasMessages && rule.applies(client) ? EVERYTHING : client.awaited
    const isLogged = rule.isLogged()
    if (isLogged && !client.has(UNFINISHED)) {
      client.awaited = NOTHING
      client.hasMessages = false
    }
    if (awaited === NOTHING) return NOTHING
    const offset = isLogged ? Math.min(awaited, this.log.end) : awaited
    return offset > this.offset || !rule.mayReply() ? offset : NOTHING
  }

  keep(waiter: CommitWaiter, keeper: Keeper, logged: number, due: number): void {
    const { pieces } = this
    const rule = this.rule!
    let at = pieces.length
    while (at > 0 && pieces[at - 1]!.offset > due && pieces[at - 1]!.waiter !== waiter) at--
    const offset = at === 0 ? due : Math.max(due, pieces[at - 1]!.offset)
    const piece = { waiter, keeper, logged, offset, since: rule.now() }
    waiter.uncommitted++
    if (at === pieces.length) pieces.push(piece)
    else pieces.splice(at, 0, piece)
    if (pieces.length === 1 || offset > this.log.end) rule.began()
  }

  advance(offset: number): void {
    if (offset > this.offset) {
      this.offset = offset
      this.progressed()
      if (this.isWatched) this.rule?.wake()
      this.isWatched = false
    }
    this.release()
  }

  /** Something has come closer to being committed. */
  progressed(): void {
    this.hasAdvanced = true
    this.stalledMs = 0
  }

  /** Asks for a turn when the offset advances. */
  watch(): void {
    this.isWatched = true
  }

  /** Whether the data, as it was at that offset, has no write that could be undone. */
  covers(offset: number): boolean {
    return this.changes === null || Math.min(offset, this.changes.latest) <= this.offset
  }

  /** Between commands: the changes and pieces of those that have ended get their offset. */
  settle(): void {
    const { end } = this.log
    this.changes?.stamp(end)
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
    this.batch.open()
    for (const { waiter, keeper, logged, since } of this.pieces.splice(0, count)) {
      this.waitedMs += now - since
      waiter.uncommitted--
      waiter.committed(keeper, logged)
    }
    this.batch.close()
  }

  /** For how much longer the members may be silent, because they have much to work on; ms. */
  get graceMs(): number {
    return this.offset < 0 ? 0 : Math.max(0, workMs(this.log.end - this.offset) - this.idleMs)
  }

  /** `elapsedMs` since the last call. Returns whether anything has advanced meanwhile, or may be about to. */
  tick(elapsedMs: number): boolean {
    const { hasAdvanced, offset, recentOffset } = this
    const hasCaughtUp = offset >= 0 && offset >= Math.min(this.target, this.log.end)
    this.pace = Math.max(recentOffset < 0 ? 0 : offset - recentOffset, this.pace >>> 1)
    this.recentOffset = offset
    this.unreadMs += elapsedMs
    this.hasAdvanced = false
    if (hasCaughtUp || this.target < 0) this.target = this.log.end
    this.idleMs = hasCaughtUp || hasAdvanced ? 0 : this.idleMs + elapsedMs
    const isWorking = hasAdvanced || this.graceMs > elapsedMs
    if (hasCaughtUp || hasAdvanced) this.stalledMs = 0
    else if (!isWorking) this.stalledMs += elapsedMs
    return isWorking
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
    this.changes?.forget()
    this.offset = -1
    this.recentOffset = -1
    this.target = -1
  }

  /** Quorum writes are switched off. */
  end(): void {
    const { rule } = this
    this.rule = null
    this.changes = null
    if (rule !== null) this.pass(this.pieces.length, rule.now())
    this.forget()
    this.stalledMs = 0
  }
}
