/**
 * From bytes to effects: the engine parses what a connection sent, finds each command, makes the checks, runs
 * the command, and appends what it changed to the command log. Everything here is synchronous; the owner of
 * the sockets calls `receive` with bytes and `turn` with the time.
 */

import type { Users } from '../../shared/acl/users.ts'
import { type Client, clientState, type Queued, SLOW_STATE } from '../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import type { CommandTable } from '../../shared/command/table.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import { BAD, REQUEST } from '../../shared/resp/request-parser.ts'
import { demandRoom } from './admission/arena-room.ts'
import type { Gates } from './admission/gates.ts'
import { MANY_ARGUMENTS } from './admission/heap-room.ts'
import { Backpressure } from './buffers/backpressure.ts'
import { ClientEviction } from './buffers/client-eviction.ts'
import { CallObserver } from './call-observer.ts'
import { CallTimer } from './call-timer.ts'
import { Closing } from './closing.ts'
import { ServerContext } from './context.ts'
import { closeExhausted, refuseExhausted } from './exhaustion.ts'
import { ServerHost } from './host.ts'
import { LateCalls } from './late-calls.ts'
import { LongPath } from './long-path.ts'
import { Lookahead } from './lookahead.ts'
import { connectMetadata } from './metadata/host.ts'
import { Nested } from './nested.ts'
import { Propagation } from './propagation.ts'
import { ProxyLinks } from './proxied/proxy-links.ts'
import { LargeReplies } from './replies/large-replies.ts'
import { nextRequest, type Router } from './router.ts'
import type { Server } from './server.ts'
import { TurnTime } from './turn-time.ts'
import { KeyWaits } from './waiting/key-waits.ts'
import { Postponed } from './waiting/postponed.ts'
import { Waiting } from './waiting/waiting.ts'

const { closeAfterReply, closed, blocked, postponed, replying, proxied, tracking } = clientState
/** While one of these is set, the connection's further requests stay unread. */
const STOP = closeAfterReply | closed | blocked | postponed | replying

export class Engine<Parts extends object = object> {
  readonly server: Server
  readonly commands: CommandTable
  readonly ctx: ServerContext<Parts>
  readonly timer: CallTimer
  readonly observer: CallObserver
  readonly time: TurnTime
  readonly propagation: Propagation
  readonly longPath: LongPath
  readonly late: LateCalls
  readonly waiting: Waiting
  readonly postponed: Postponed
  readonly backpressure: Backpressure
  readonly keyWaits: KeyWaits
  readonly largeReplies: LargeReplies
  readonly clientEviction: ClientEviction
  readonly nested: Nested
  readonly closing: Closing
  readonly lookahead: Lookahead
  readonly proxyLinks: ProxyLinks
  /** Called after each write command that has not failed, whether or not it has changed anything. */
  afterWrite: ((client: Client, entry: CommandEntry, args: Args) => void) | null = null
  private readonly gates: Gates
  private readonly router: Router | null
  private readonly reply: ReplyWriter
  /** Number of commands that had run when the turn began. */
  private commandsBefore: number

  constructor(server: Server, commands: CommandTable, gates: Gates, users: Users) {
    this.server = server
    server.host = new ServerHost(server, this, gates, users)
    this.commands = commands
    this.ctx = new ServerContext(server, commands, this)
    this.timer = new CallTimer(server.parts.clock)
    this.observer = new CallObserver(server, this.timer)
    this.time = new TurnTime(this.timer, this.ctx, server.keyspace.state)
    this.propagation = new Propagation(server)
    this.longPath = new LongPath(server, this, gates)
    this.late = new LateCalls(server, this)
    this.waiting = new Waiting(server, this.late)
    this.keyWaits = new KeyWaits(server, this.late, this.waiting)
    const retry = (client: Client, args: Args): void => this.late.retry(client, args)
    this.postponed = new Postponed(server, this.waiting, retry)
    this.backpressure = new Backpressure(server, this, retry)
    this.largeReplies = new LargeReplies(server, client => this.resume(client))
    this.proxyLinks = new ProxyLinks(this.ctx, this.propagation, this.waiting, gates.grown)
    this.nested = new Nested(this)
    this.gates = gates
    this.router = server.router
    this.lookahead = new Lookahead(server.keyspace.arena)
    this.reply = server.reply
    this.clientEviction = new ClientEviction(server)
    this.closing = new Closing(this, this.postponed)
    this.commandsBefore = 0
    this.timer.onSlow = (entry, usec, client, args) =>
      this.observer.slow(entry, usec, client, args, this.time.last)
    server.keyspace.state.events.log = this.propagation
    connectMetadata(server, this.propagation)
  }

  /**
   * Begins a turn and sets its time, before any bytes are received. `wallMs` is wall-clock time, with a
   * fraction where it is known.
   */
  turn(wallMs: number): void {
    this.time.begin(wallMs)
    this.gates.turn()
    this.commandsBefore = this.server.stats.commands
  }

  /** Whether the next bytes of a client would begin a request that runs at once. */
  isBetweenRequests(client: Client): boolean {
    const isFree = (client.state & (STOP | clientState.multi)) === 0 && this.server.busy === null
    return isFree && client.parser.heldBytes() === 0
  }

  /** Parses `chunk[0, n)` from a client and runs every complete request. */
  receive(client: Client, chunk: Uint8Array, n: number): void {
    const server = this.server
    client.bytesIn += n
    client.lastInteraction = this.ctx.now
    server.stats.netIn += n
    server.stats.reads++
    const heldBefore = client.parser.heldBytes() + client.parser.queued
    try {
      client.parser.feed(chunk, n)
    } catch (error) {
      return closeExhausted(server, client, error)
    }
    // A long request is largest just before it runs.
    if (heldBefore > 0) this.clientEviction.grown(client)
    // Messages that other clients caused earlier in the turn must leave before the replies that follow.
    if (client.outLength > 0) this.send()
    if ((client.state & STOP) === 0) this.process(client)
    client.parser.retain()
    const growth = client.parser.heldBytes() + client.parser.queued - heldBefore
    if (client.parser.exceeds(server.settings.clientQueryBufferLimitBytes)) this.closing.dropForInput(client)
    if (growth !== 0) this.backpressure.inputChanged(client, growth)
    if (server.settings.maxmemoryClientsBytes > 0) this.clientEviction.grown(client)
  }

  /**
   * Ends a turn: sends all replies and all messages that commands queued for other connections, and notifies
   * the log's readers.
   */
  endTurn(): void {
    this.timer.settle()
    if (this.timer.since >= this.time.nextMs) this.time.follow()
    if (this.proxyLinks.hasProxies) this.proxyLinks.feeds.work()
    this.postponed.work()
    this.backpressure.throttle.work()
    this.largeReplies.work()
    if (!this.waiting.idle) this.endWaits()
    this.timer.settle()
    this.server.tracking.broadcast(this.server.host.users)
    this.send()
    this.propagation.flush()
    this.backpressure.endTurn()
    const { stats } = this.server
    stats.turn(this.timer.stop(), this.timer.takeSpent(), stats.commands - this.commandsBefore)
  }

  /** Ends waits whose time is up or whose keys arrived, and reads on from their clients. */
  private endWaits(): void {
    this.keyWaits.lookLate()
    this.waiting.endLate()
    if (this.keyWaits.ready) this.keyWaits.serve()
    this.waiting.resume()
  }

  private send(): void {
    const { clients } = this.server
    const { batch } = this.server.outbox
    this.reply.spill()
    batch.open()
    clients.drain(this.closing.checkOutput)
    batch.close()
  }

  private process(client: Client): void {
    const parser = client.parser
    const { clients } = this.server
    const reply = this.reply
    clients.current = client
    reply.resp3 = client.resp3
    let ahead = 0
    for (;;) {
      const held = client.link?.nextHeld() ?? null
      if (held === null) {
        if (ahead === 0) ahead = this.lookahead.look(parser, this.server.keyspace.databases[client.db]!)
        ahead--
        const found = parser.next()
        if (found === BAD && client.link?.stopsHolding()) continue
        if (found === BAD) this.closing.protocolError(client)
        if (found !== REQUEST) break
      }
      this.execute(client, held ?? parser.args)
      if (clients.own.length > 0) clients.settle()
      if (this.keyWaits.ready) this.keyWaits.serve()
      if ((client.state & STOP) !== 0) break
    }
    client.link?.endBatch(true)
    reply.finish()
    clients.current = null
    if ((client.state & (closeAfterReply | closed)) === closeAfterReply) {
      client.transport.cork?.()
      this.send()
      // A proxy needs the farewell of its dismissal, to know that the last request has not run.
      if (client.link === null || !this.waiting.dismissals.has(client)) client.transport.end()
    }
  }

  /** Runs one request of a client. */
  execute(client: Client, args: Args): void {
    if (args.argc === 0) return
    let entry = this.commands.find(args)
    if (entry?.subcommands) entry = entry.resolve(args)
    const state = client.state
    if ((state & SLOW_STATE) === 0 && entry !== null && this.gates.areOpen(entry.flags)) {
      const arity = entry.arity
      const valid = arity > 0 ? args.argc === arity : args.argc >= -arity
      if (valid && (this.router === null || this.router.serves(entry, args, client.db))) {
        this.call(client, entry, args)
        return
      }
    }
    if ((state & proxied) !== 0 && client.link!.takes(args, entry)) return
    if (this.router !== null) nextRequest(client)
    if ((state & tracking) !== 0) this.server.tracking.begins(client)
    const request =
      (state & clientState.debugging) === 0 ? args : this.server.scripts.debugRequest(client, args)
    this.longPath.take(client, request === args ? entry : this.find(request), request)
    if ((state & proxied) !== 0) client.link!.endPart()
  }

  /** The command that a request names, or its subcommand; null when there is none. */
  find(args: Args): CommandEntry | null {
    return this.commands.find(args)?.resolve(args) ?? null
  }

  /** Runs a command that passed every check, and logs what it changed. */
  call(client: Client, entry: CommandEntry, args: Args): void {
    const ctx = this.ctx
    const reply = this.reply
    const { clients, keyspace } = this.server
    ctx.client = client
    ctx.db = keyspace.databases[client.db]!
    ctx.dirty = 0
    ctx.logged = null
    ctx.brief = (entry.flags & flagBit.fast) !== 0
    const before = reply.errors
    const written = reply.made + reply.pos
    const made = written + clients.delivered
    client.lastCommand = entry
    this.timer.begin(entry)
    try {
      if (keyspace.arena.crowded) demandRoom(keyspace, client, entry, args)
      if (entry.usesHeap || args.argc > MANY_ARGUMENTS) this.server.heapRoom.demand(client, entry, args)
      entry.run!(ctx, args)
    } catch (error) {
      refuseExhausted(ctx, entry.flags, error, reply.made + reply.pos + clients.delivered === made)
    }
    if ((client.state & (blocked | replying | tracking | proxied)) !== 0) {
      if ((client.state & tracking) !== 0) this.server.tracking.read(client, entry, args)
      if ((client.state & blocked) !== 0) {
        this.timer.wait()
        // A client that blocks in a group has become one of its consumers.
        if (ctx.dirty > 0) this.log(client, entry, args)
        return
      }
      if ((client.state & replying) !== 0) {
        this.largeReplies.follow(client, this.observer.ofLargeReply(entry, client, args))
        this.backpressure.budget.outputGrown(client)
      }
      client.link?.ran(entry, args, (reply.made + reply.pos - written) >>> 0)
    }
    const bytes = (reply.made + reply.pos + clients.delivered - made) >>> 0
    this.timer.end(entry, client, args, ctx.brief, bytes)
    const { observer } = this
    if (bytes > observer.madeAtOnce || args.extent() > observer.requestAtOnce) {
      observer.look(entry, client, args, reply.muted ? 0 : bytes)
    }
    if (this.timer.since >= this.time.nextMs && !ctx.inTransaction) this.time.follow()
    entry.calls++
    client.commandsRun++
    this.server.stats.commands++
    if (reply.errors !== before) {
      entry.failed++
      this.server.stats.error(reply.lastError)
    }
    if (ctx.dirty > 0) this.log(client, entry, args)
    if (this.afterWrite !== null && (entry.flags & flagBit.write) !== 0 && reply.errors === before)
      this.afterWrite(client, entry, args)
  }

  /** Counts and logs what the command changed. */
  private log(client: Client, entry: CommandEntry, args: Args): void {
    const { ctx, server } = this
    const { replicationLog } = server
    server.dirty += ctx.dirty
    ctx.db.changes?.settle()
    this.gates.changed()
    server.confirmation.commit.changed(client, entry, args)
    if (!replicationLog.active) return
    this.propagation.propagate(ctx, client, args)
    client.logged = replicationLog.end
  }

  /** Runs a command from a file: it is neither timed, counted nor logged. @throws NoRoom */
  apply(client: Client, entry: CommandEntry, args: Args): void {
    const { ctx, server } = this
    client.lastCommand = entry
    ctx.client = client
    ctx.db = server.keyspace.databases[client.db]!
    ctx.dirty = 0
    ctx.logged = null
    if (server.keyspace.arena.crowded) demandRoom(server.keyspace, client, entry, args)
    entry.run!(ctx, args)
    server.dirty += ctx.dirty
  }

  /** Runs the commands of a transaction; see `Caller`. */
  runAll(client: Client, queue: readonly Queued[]): void {
    this.nested.runAll(client, queue)
  }

  /** Switches to another client, who gets the replies until `leave`; returns the current one. */
  enter(client: Client): Client | null {
    const { clients } = this.server
    const before = clients.current
    before?.link?.endBatch()
    this.reply.finish()
    if (client.outLength > 0) this.send()
    clients.current = client
    this.reply.resp3 = client.resp3
    client.link?.beginPart()
    return before
  }

  /** Switches back to the client that was current before `enter`. */
  leave(before: Client | null): void {
    const { clients } = this.server
    clients.current?.link?.endPart()
    clients.current?.link?.endBatch()
    if (clients.own.length > 0) clients.settle()
    this.reply.finish()
    clients.current = before
    if (before === null) return
    this.reply.resp3 = before.resp3
    // The messages that the other client has caused for this one precede its next replies.
    if (before.outLength > 0) this.send()
  }

  /** Runs the requests that a client sent while it could not be served. */
  resume(client: Client): void {
    if ((client.state & STOP) !== 0) return
    if (client.outLength > 0) this.send()
    client.parser.feed(NOTHING, 0)
    this.process(client)
    client.parser.retain()
  }

  /** See `Caller`. */
  writesRefused(): string | null {
    return this.gates.writesRefused()
  }

  /** Forgets a closed connection. */
  disconnected(client: Client): void {
    this.closing.disconnected(client)
  }
}

const NOTHING: Uint8Array = Buffer.alloc(0)
