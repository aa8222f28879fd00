/**
 * The argument of every server command. One object serves all calls; its fields are set before each. A
 * command reports what it changed (`changed`) and, where replicas cannot run the request as it is, what to
 * log instead (`logAs`).
 */

import { type Client, clientState, type Queued } from '../../shared/client/client.ts'
import type { Clients } from '../../shared/client/clients.ts'
import type { CommandContext, CommandHost } from '../../shared/command/context.ts'
import type { CommandTable } from '../../shared/command/table.ts'
import type { Random } from '../../shared/ports/random.ts'
import type { PubSub } from '../../shared/pubsub/pubsub.ts'
import type { Args } from '../../shared/resp/args.ts'
import { errors } from '../../shared/resp/errors.ts'
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import type { Database } from '../keyspace/database.ts'
import type { EventClass, KeyEvents } from '../keyspace/key-events.ts'
import { CommandBuffer } from '../log/command-buffer.ts'
import type { PagedType } from '../values/paged/paged-type.ts'
import { openPaged } from '../values/paged/paged-types.ts'
import { layoutOf, type TypeNumber, type, typeOf } from '../values/type-numbers.ts'
import { LARGE } from '../values/value-owner.ts'
import type { Values } from '../values/values.ts'
import { type Draws, MOST_AT_ONCE, MOST_BYTES_AT_ONCE } from './replies/draws.ts'
import type { LargeReplies, Producer } from './replies/large-replies.ts'
import type { Server } from './server.ts'
import type { KeyWaits, KeyWish } from './waiting/key-waits.ts'
import { OutcomeWait } from './waiting/outcome-wait.ts'
import type { Waiting } from './waiting/waiting.ts'

/** What a command asks of the engine that runs it. */
export interface Caller {
  /** Runs the commands of a transaction, one reply after the other; the log gets them as one transaction. */
  runAll(client: Client, queue: readonly Queued[]): void
  /** The error that a client's write would get now, or null. */
  writesRefused(): string | null
  readonly waiting: Waiting
  readonly keyWaits: KeyWaits
  readonly largeReplies: LargeReplies
}

export class ServerContext<Parts extends object = object> implements CommandContext {
  /** The parts that are built on top of the engine (`server/subsystems.ts`); set before the first request. */
  node!: Parts
  client!: Client
  db!: Database
  now: number
  /** What has to be added to the system clock; see `TurnTime.agreedLeadMs`. */
  correctionUs = 0
  readonly server: Server
  readonly reply: ReplyWriter
  readonly clients: Clients
  readonly commands: CommandTable
  readonly pubsub: PubSub
  readonly random: Random
  readonly host: CommandHost
  readonly engine: Caller
  /** The collections; `open` one before use. */
  readonly values: Values
  readonly events: KeyEvents
  /** Number of changes that the running command made; the command is logged if it is above zero. */
  dirty: number
  /** The command runs in a transaction: it must not block or change the state of its connection. */
  inTransaction: boolean
  /** A script called the command. */
  inScript: boolean
  /** When the surrounding EXEC or script began: by the timer's clock, and in wall-clock us. */
  private outerSince: number
  private outerWallUs: number
  /** What to log instead of the request; null: the request itself. */
  logged: CommandBuffer | null
  private readonly rewrites: CommandBuffer
  /**
   * The request and the reply show all the work of the running command, so its time may be taken together
   * with that of other calls. True from the start for commands that Redis flags as fast.
   */
  brief: boolean

  constructor(server: Server, commands: CommandTable, engine: Caller) {
    this.now = 0
    this.server = server
    this.reply = server.reply
    this.clients = server.clients
    this.commands = commands
    this.pubsub = server.pubsub
    this.random = server.random
    this.host = server.host
    this.engine = engine
    this.values = server.keyspace.values
    this.events = server.keyspace.state.events
    this.dirty = 0
    this.inTransaction = false
    this.inScript = false
    this.outerSince = 0
    this.outerWallUs = -1
    this.logged = null
    this.rewrites = new CommandBuffer()
    this.brief = false
  }

  /**
   * Freezes the time: EXEC or a script has begun, or resumes after other clients were served. `since` is the
   * timer's clock.
   */
  standStill(since: number): void {
    this.outerSince = since
    this.outerWallUs = -1
  }

  /** Wall-clock microseconds. Inside EXEC and scripts time stands still, as in Redis since 7.2. */
  wallUs(): number {
    const { clock } = this.server.parts
    if (!this.inTransaction) return clock.wallUs() + this.correctionUs
    if (this.outerWallUs < 0) {
      this.outerWallUs = Math.floor(
        clock.wallUs() + this.correctionUs - (clock.monotonicUs() - this.outerSince),
      )
    }
    return this.outerWallUs
  }

  /**
   * Looks up argument i for reading. Returns the record if its value has the type `wanted`; 0 when there is
   * no such key: the command still has to reply; -1 when the key holds another type: the error has been sent.
   */
  read(args: Args, i: number, wanted: TypeNumber): number {
    return this.expect(this.db.read(args, i), wanted)
  }

  /** `read`, for changing the value: first completes the large replies that are still being made from it. */
  write(args: Args, i: number, wanted: TypeNumber): number {
    const ref = this.expect(this.db.write(args, i), wanted)
    if (this.server.keyspace.state.replying !== 0 && ref !== 0 && ref !== -1) this.db.changing()
    return ref
  }

  /**
   * Checks the type of a record: returns `ref` if it is 0 or of type `wanted`, else replies with an error and
   * returns -1.
   */
  expect(ref: number, wanted: TypeNumber): number {
    if (ref === 0 || typeOf(this.db.records.meta) === wanted) return ref
    this.reply.error(errors.wrongType)
    return -1
  }

  /** Whether the record looked up last has this paged type. If so, it is open in `values.blocks`. */
  holds(wanted: PagedType): boolean {
    return typeOf(this.db.records.meta) === wanted.number && openPaged(this.values, this.db) === wanted
  }

  /**
   * Whether to send a reply of `count` elements of the last looked-up collection in pieces, because it is so
   * large. If so, the command writes the reply's header and passes the rest to `replyInPieces`. `of`: the
   * number of elements in the collection, where it differs from `count`.
   */
  mayReplyInPieces(count: number, of = count): boolean {
    if (count <= 1 || !this.mayPause()) return false
    return this.engine.largeReplies.worthwhile(count, (this.footprint() * count) / of)
  }

  /** Whether a reply from the last looked-up collection could be sent in pieces, whatever its size. */
  mayPause(): boolean {
    return this.root !== 0 && !this.inTransaction && !this.reply.muted && !this.client.link?.needsWholeReply
  }

  /** See `mayReplyInPieces`. */
  replyInPieces(producer: Producer): void {
    this.engine.largeReplies.start(this.client, this.db.records.meta, this.root, producer)
  }

  /**
   * Replies with random elements of the last looked-up collection, which has `length` elements: in pieces if
   * there are many. Inside MULTI, where the whole reply would be made at once, a very large one is refused.
   */
  replyDraws(draws: Draws, length: number): void {
    const { reply, db, values } = this
    // The client wants no replies.
    if (reply.muted) return
    const bytes = (this.footprint() * draws.count) / length
    const many = this.engine.largeReplies.worthwhile(draws.count, bytes)
    if (many && this.inTransaction && (draws.count > MOST_AT_ONCE || bytes > MOST_BYTES_AT_ONCE)) {
      return reply.error(errors.outOfRange)
    }
    draws.head(reply)
    if (!many || this.inTransaction) return draws.finish(values, db, reply)
    if (this.root === 0) draws.take(values, db, reply.resp3)
    this.replyInPieces(draws)
  }

  /** Root of the last looked-up collection, 0 when it is packed. */
  private get root(): number {
    const { records } = this.db
    return (records.meta & LARGE) === 0 ? 0 : records.root(records.ref)
  }

  /** Size in bytes of the last looked-up collection. */
  private footprint(): number {
    const { records } = this.db
    const { root } = this
    return root === 0 ? records.valueLength : this.engine.largeReplies.footprint(layoutOf(records.meta), root)
  }

  /**
   * Whether the command may block (`waitForKeys`). Inside EXEC and in our primary's stream nothing blocks:
   * the command replies as after a timeout.
   */
  mayWait(): boolean {
    return !this.inTransaction && !this.client.has(clientState.master)
  }

  /** A blocking pop gives the client an element; see `Waiting.consumers`. */
  consumed(): void {
    if (this.mayWait()) this.engine.waiting.consumers.add(this.client)
  }

  /**
   * Blocks the client until what `wish` names happens to one of the keys at arguments `firstKey` and up, for
   * at most `timeoutMs` (0: for ever; see `readBlockTimeout`); after that the client gets the null that
   * `wish` names. When it happens, the command runs again with the same arguments; if it still finds nothing
   * and calls this method again, the client keeps its place and its deadline. The command also runs again at
   * `lookAt`, wall-clock ms, in any case.
   */
  waitForKeys(
    args: Args,
    firstKey: number,
    keyCount: number,
    timeoutMs: number,
    wish: KeyWish,
    lookAt = Number.POSITIVE_INFINITY,
  ): void {
    this.engine.keyWaits.begin(this.client, args, firstKey, keyCount, timeoutMs, wish, lookAt)
  }

  /**
   * Blocks the client until work elsewhere has ended and its owner calls `finish` or `fail` of
   * `engine.waiting`.
   */
  waitForOutcome(): OutcomeWait {
    const wait = new OutcomeWait(this.client)
    this.engine.waiting.begin(wait)
    return wait
  }

  /** The command changed the key at argument i; `event` is the name of the keyspace notification. */
  changed(args: Args, i: number, cls: EventClass, event: string): void {
    this.dirty++
    this.alsoChanged(this.db, args, i, cls, event)
  }

  /** `changed` where Redis has no event. */
  changedSilently(args: Args, i: number): void {
    this.dirty++
    const { events } = this
    if (events.changesWanted) events.touched(this.db.index, args.buf, args.off[i]!, args.len[i]!)
  }

  /** The same change affects another key too (RENAME, MOVE): like `changed`, but not counted again. */
  alsoChanged({ index }: Database, args: Args, i: number, cls: EventClass, event: string): void {
    const { events } = this
    if (events.changesWanted) events.changed(index, args.buf, args.off[i]!, args.len[i]!, cls, event)
  }

  /** The command replaces the value at argument i, of type `was`, as a whole by one of type `is`. */
  overwrites({ index }: Database, args: Args, i: number, was: TypeNumber, is: TypeNumber): void {
    if (this.events.overwritesWanted) this.events.overwritten(index, args.view(i), was, is)
  }

  /** `overwrites` for a string that is about to replace the value looked up last. */
  overwritesByString(args: Args, i: number): void {
    if (this.events.overwritesWanted)
      this.overwrites(this.db, args, i, typeOf(this.db.records.meta), type.string)
  }

  /** A further event for a key that `changed` has already reported. */
  event(args: Args, i: number, cls: EventClass, event: string): void {
    const { events } = this
    if (events.changesWanted) events.noted(this.db.index, args.buf, args.off[i]!, args.len[i]!, cls, event)
  }

  /**
   * Logs a command instead of the request; each further call adds another one. Returns the buffer that takes
   * its arguments, or null if this server logs nothing: `ctx.logAs('DEL')?.arg(args, 1)`.
   */
  logAs(name?: string): CommandBuffer | null {
    return this.server.replicationLog.active ? this.omitRequest().command(name) : null
  }

  /** Keeps the request out of the log, even if `logAs` is never called. Returns `logged`. */
  omitRequest(): CommandBuffer {
    this.logged ??= this.rewrites.clear()
    return this.logged
  }
}
