/**
 * From bytes to effects: the engine parses what a connection sent, finds each command, makes the checks, runs
 * the command, and appends what it changed to the command log. Everything here is synchronous; the owner of
 * the sockets calls `receive` with bytes and `turn` with the time.
 */

import type { Users } from '../../shared/acl/users.ts'
import {
  type Client,
  clientState,
  MUTED,
  type Queued,
  SILENCED,
  SLOW_STATE,
} from '../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import type { CommandTable } from '../../shared/command/table.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import { BAD, REQUEST } from '../../shared/resp/request-parser.ts'
import { demandRoom } from './admission/arena-room.ts'
import type { Gates } from './admission/gates.ts'
import { MANY_ARGUMENTS } from './admission/heap-room.ts'
import { mayBeReplaced } from './admission/quiet-log.ts'
import { refuse } from './admission/refuse.ts'
import { arityError, isHttp, unknownCommand } from './admission/unknown-command.ts'
import { Backpressure } from './buffers/backpressure.ts'
import { ClientEviction } from './buffers/client-eviction.ts'
import { CallObserver } from './call-observer.ts'
import { CallTimer } from './call-timer.ts'
import { Closing } from './closing.ts'
import { ServerContext } from './context.ts'
import { closeExhausted, refuseExhausted } from './exhaustion.ts'
import { ServerHost } from './host.ts'
import { Lookahead } from './lookahead.ts'
import { connectMetadata } from './metadata/host.ts'
import { Nested } from './nested.ts'
import { Propagation } from './propagation.ts'
import { ProxyLinks } from './proxied/proxy-links.ts'
import { LargeReplies } from './replies/large-replies.ts'
import { nextRequest, type Router } from './router.ts'
import type { Server } from './server.ts'
import { enqueue } from './transaction.ts'
import { TurnTime } from './turn-time.ts'
import { KeyWaits } from './waiting/key-waits.ts'
import { Postponed } from './waiting/postponed.ts'
import { Waiting } from './waiting/waiting.ts'

const { closeAfterReply, closed, blocked, postponed, replying } = clientState
const { replySkip, replySkipNext, master, proxied, tracking } = clientState
/** While one of these is set, the connection's further requests stay unread. */
const STOP = closeAfterReply | closed | blocked | postponed | replying
const DOOMED = clientState.dirtyExec | clientState.dirtyCas

export class Engine<Parts extends object = object> {
  readonly server: Server
  readonly commands: CommandTable
  readonly ctx: ServerContext<Parts>
  readonly timer: CallTimer
  readonly observer: CallObserver
  readonly time: TurnTime
  readonly propagation: Propagation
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
    this.waiting = new Waiting(server, this)
    this.keyWaits = new KeyWaits(server, this, this.waiting)
    const retry = (client: Client, args: Args): void => this.retry(client, args)
    this.postponed = new Postponed(server, this.waiting, retry)
    this.backpressure = new Backpressure(server, this, retry)
    this.largeReplies = new LargeReplies(server, client => this.resume(client))
    this.proxyLinks = new ProxyLinks(this.ctx, this.propagation, this.waiting)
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
    this.proxyLinks.feeds.work()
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
    this.waiting.endLate()
    this.keyWaits.lookLate()
    if (this.keyWaits.ready) this.keyWaits.serve()
    this.waiting.resume()
  }

  /** Logs a command for the replicas although it changed no data here: a message, or DEBUG REPLICATE's. */
  replicate(args: Args, isMessage: boolean): void {
    const { pauses, replicationLog } = this.server
    if (!replicationLog.backlog || pauses.frozen || this.ctx.client.has(master)) return
    if (isMessage && mayBeReplaced(this.server)) return
    const { end } = replicationLog
    if (replicationLog.active) this.propagation.pass(this.ctx.db.index, args)
    // In a transaction, a write that was held back is logged with it.
    if (isMessage && !this.propagation.inTransaction) replicationLog.inertBytes += replicationLog.end - end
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
      if (valid && (this.router === null || this.router.serves(entry, args))) {
        this.call(client, entry, args)
        return
      }
    }
    if ((state & proxied) !== 0 && client.link!.takes(args, entry)) return
    if (this.router !== null) nextRequest(client)
    if ((state & tracking) !== 0) this.server.tracking.begins(client)
    const request =
      (state & clientState.debugging) === 0 ? args : this.server.scripts.debugRequest(client, args)
    this.executeGuarded(client, request === args ? entry : this.find(request), request)
    if ((state & proxied) !== 0) client.link!.endPart()
  }

  /** The command that a request names, or its subcommand; null when there is none. */
  find(args: Args): CommandEntry | null {
    return this.commands.find(args)?.resolve(args) ?? null
  }

  /** The long path: makes every check in Redis's order; then queues, postpones or runs the command. */
  private executeGuarded(client: Client, entry: CommandEntry | null, args: Args): void {
    const reply = this.reply
    if (client.has(replySkipNext)) {
      client.clear(replySkipNext)
      client.set(replySkip)
    }
    client.lastCommand = entry
    const muted = client.has(MUTED)
    const before = reply.errors
    const written = client.has(clientState.replica) ? reply.made + reply.pos : null
    if (muted) reply.mute()
    const refusal = entry === null ? unknownCommand(this.commands, args) : arityError(entry, args)
    if (entry === null && isHttp(args)) this.closing.endHttp(client)
    else if (refusal !== null) refuse(this.server, client, entry, args, refusal)
    else this.pass(client, entry!, args, false)
    if (client.has(master) && reply.errors !== before) {
      this.server.divergence.failed('primary', entry, args, reply.lastError)
    }
    if (written !== null && (written | 0) !== ((reply.made + reply.pos) | 0)) {
      this.gates.replicaAsked(client, reply.errors === before ? null : reply.lastError)
    }
    // The queue of a transaction may have turned replies off.
    reply.unmute()
    // A request that waits has not replied yet: the reply to skip is still to come.
    if (muted && !client.has(blocked | postponed)) client.clear(replySkip)
  }

  /** Runs or queues a request, if the checks allow. `again`: it blocked before; monitors have seen it. */
  private pass(client: Client, entry: CommandEntry, args: Args, again: boolean): void {
    const { link } = client
    const checked = this.gates.check(client, entry, args)
    const verdict = link !== null && checked === 'run' ? link.admits(entry, args) : checked
    const { clients } = this.server
    // The client hears of the keys that the checks have evicted before it gets its reply.
    if (clients.own.length > 0) clients.settle()
    if (link?.turnsAway(verdict, again)) this.postponed.add(client, args, false)
    else if (verdict === 'run') {
      const throttle = this.server.buffers.isTight ? this.backpressure.throttle : null
      if (throttle?.takes(client, entry, args, again)) return
      link?.runs(entry)
      const { state } = this.server.keyspace
      state.noTouch = client.has(clientState.noTouch)
      if (this.router?.stats.enabled) this.router.stats.call(this, client, entry, args, again)
      else this.call(client, entry, args)
      state.noTouch = false
      throttle?.ran(client, entry, args)
      const { monitors } = this.server
      if (monitors.size > 0 && !again) monitors.feed(client, entry, args)
    } else if (verdict === 'queue') {
      // EXEC will refuse this transaction, so its commands need no memory.
      if (!client.has(DOOMED)) enqueue(client, entry, args)
      this.reply.status('QUEUED')
    } else if (typeof verdict === 'string') this.postponed.add(client, args, verdict === 'throttle')
    else refuse(this.server, client, entry, args, verdict.error)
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

  /** Runs a request that was postponed, then the requests after it. */
  private retry(client: Client, args: Args): void {
    const before = this.enter(client)
    this.executeGuarded(client, this.find(args), args)
    this.leave(before)
    if (this.keyWaits.ready) this.keyWaits.serve()
    this.resume(client)
  }

  /** See `Runner`. */
  rerun(client: Client, entry: CommandEntry, args: Args): void {
    const before = this.enter(client)
    const muted = client.has(MUTED)
    if (muted) this.reply.mute()
    this.pass(client, entry, args, true)
    if (muted) this.reply.unmute()
    if (!client.has(blocked)) client.clear(replySkip)
    this.leave(before)
  }

  /** See `Runner`. */
  ended(client: Client, error: string | null, usec = 0): void {
    const { stats } = this.server
    const entry = client.lastCommand!
    entry.calls++
    client.commandsRun++
    stats.commands++
    this.timer.ended(entry, usec)
    this.router?.stats.ended(client, usec)
    if (error === null) return
    entry.failed++
    stats.error(error)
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

  /** See `Runner`. */
  answer(client: Client, reply: Uint8Array): void {
    client.link?.answered(reply)
    if (!client.has(SILENCED)) {
      this.server.clients.queue(client, reply)
      this.router?.stats.answered(client, reply.length)
    }
    client.clear(replySkip)
  }

  /** Forgets a closed connection. */
  disconnected(client: Client): void {
    this.closing.disconnected(client)
  }
}

const NOTHING: Uint8Array = Buffer.alloc(0)
