/**
 * Commands inside a command: EXEC runs its queue, a script runs what it calls. The log gets them as one
 * transaction, their time counts as the outer command's too, and none of them blocks. A script may be
 * suspended; the server then serves other clients as if between two commands.
 */
import { denial } from '../../shared/acl/permission.ts'
import type { Client, Queued } from '../../shared/client/client.ts'
import { clientState, MUTED } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { CallTimer } from './call-timer.ts'
import type { ServerContext } from './context.ts'
import type { Propagation } from './propagation.ts'
import { Yields } from './proxied/yields.ts'
import type { Server } from './server.ts'
import { recycle } from './transaction.ts'

/** The engine, as far as commands inside a command need it. */
interface NestingEngine {
  readonly server: Server
  readonly ctx: ServerContext
  readonly timer: CallTimer
  readonly propagation: Propagation
  call(client: Client, entry: CommandEntry, args: Args): void
}

/** State of one command that runs others. */
export interface Frame {
  readonly client: Client
  readonly entry: CommandEntry
  /**
   * The inner commands are logged as one transaction; false when the outer command is itself an inner one.
   */
  readonly logs: boolean
  readonly wasInTransaction: boolean
  readonly db: number
  readonly logEnd: number
  readonly errors: number
  since: number
  /** The outer command is a script, which owns the time between the commands that it calls. */
  readonly isScript: boolean
}

/** A transaction that is suspended because a script in it is. */
interface Transaction {
  readonly frame: Frame
  readonly queue: readonly Queued[]
  at: number
}

const RULES_CHANGED =
  'NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC call. This ' +
  'command is no longer allowed for the following reason:'
const REASONS = {
  database: 'no permission to access the database',
  command: 'no permission to execute the command or subcommand',
  key: 'no permission to touch the specified keys',
  channel: 'no permission to access one of the channels used as arguments',
}

export class Nested {
  readonly yields: Yields
  private readonly engine: NestingEngine
  private waiting: Transaction | null

  constructor(engine: NestingEngine) {
    this.yields = new Yields(engine.ctx)
    this.engine = engine
    this.waiting = null
  }

  /** The running command begins to run others, until `leave`. */
  enter(client: Client, isScript: boolean): Frame {
    const { ctx, timer, propagation, server } = this.engine
    const logs = !propagation.inTransaction
    const frame = {
      client,
      entry: client.lastCommand!,
      logs,
      wasInTransaction: ctx.inTransaction,
      db: client.db,
      logEnd: server.replicationLog.end,
      errors: server.reply.errors,
      since: timer.enter(isScript),
      isScript,
    }
    if (logs) propagation.begin()
    if (!ctx.inTransaction) ctx.standStill(frame.since)
    ctx.inTransaction = true
    return frame
  }

  /** All inner commands have run, and the outer command has nothing left to do. */
  leave(frame: Frame): void {
    this.complete(frame)
    this.engine.timer.leave(frame.entry, frame.since)
  }

  /** All inner commands have run; the timer is informed when the outer command ends. */
  complete(frame: Frame): void {
    const { propagation, server } = this.engine
    const { client } = frame
    if (frame.logs) propagation.commit()
    if (server.replicationLog.end !== frame.logEnd) client.logged = server.replicationLog.end
    if (!frame.wasInTransaction && server.clients.suspended === client) server.clients.complete()
    this.restore(frame)
    // The errors of the inner commands are counted already.
    server.reply.errors = frame.errors
  }

  private restore({ client, entry, wasInTransaction }: Frame): void {
    const { ctx } = this.engine
    ctx.inTransaction = wasInTransaction
    // The inner commands were logged one by one: nothing is left to log for the outer command.
    ctx.dirty = 0
    ctx.logged = null
    ctx.brief = false
    ctx.client = client
    client.lastCommand = entry
  }

  /** Suspends the outer command, so that other clients can be served. */
  suspend(frame: Frame): void {
    const { timer, ctx, server } = this.engine
    timer.pause(frame.since)
    server.clients.suspend(frame.client)
    this.restore(frame)
    ctx.inTransaction = false
  }

  /** Resumes the outer command. */
  goOn(frame: Frame): void {
    const { timer, ctx, server } = this.engine
    frame.since = timer.enter(frame.isScript)
    ctx.standStill(frame.since)
    ctx.inTransaction = true
    ctx.client = frame.client
    ctx.db = server.keyspace.databases[frame.client.db]!
  }

  /** Runs the commands of a transaction; see `Caller`. */
  runAll(client: Client, queue: readonly Queued[]): void {
    this.runRest({ frame: this.enter(client, false), queue, at: 0 })
  }

  private runRest(transaction: Transaction): void {
    const { engine } = this
    const { divergence, reply, monitors } = engine.server
    const { frame, queue } = transaction
    const { client } = frame
    while (transaction.at < queue.length) {
      const { entry, args } = queue[transaction.at++]!
      if (client.has(MUTED) && !reply.muted) reply.mute()
      const refusal = client.has(clientState.limited) ? this.forbidden(client, entry, args) : null
      const before = reply.errors
      if (client.has(clientState.master)) this.yields.precede(entry, args)
      if (client.has(clientState.master) && this.yields.concerns(args)) this.runForYield(client, entry, args)
      else if (refusal === null) engine.call(client, entry, args)
      else {
        reply.error(refusal)
        engine.server.stats.error(refusal)
      }
      if (reply.errors !== before && client.has(clientState.master)) {
        divergence.failed('primary', entry, args, reply.lastError)
      }
      if (monitors.size > 0) monitors.feed(client, entry, args)
      if (client.has(clientState.blocked)) {
        this.waiting = transaction
        this.suspend(frame)
        return
      }
    }
    this.leave(frame)
    recycle(frame.client, queue)
  }

  /** Apart, because a closure in that loop would allocate for every command. */
  private runForYield(client: Client, entry: CommandEntry, args: Args): void {
    this.yields.take(args, () => this.engine.call(client, entry, args))
  }

  /** The error if the client's user may no longer run the queued command, else null. */
  private forbidden(client: Client, entry: CommandEntry, args: Args): string | null {
    const { host, keyspace } = this.engine.server
    const { now } = keyspace.state
    const denied = denial(host.users, { client, entry, args, context: 'multi', now, executing: true })
    return denied === null ? null : `${RULES_CHANGED} ${REASONS[denied.reason]}`
  }

  /** Whether the client's transaction is suspended: its remaining commands will run in any case. */
  suspends(client: Client): boolean {
    return this.waiting?.frame.client === client
  }

  /** The script that a transaction waited for has ended: runs the rest. False when no transaction waited. */
  continueTransaction(): boolean {
    const { waiting } = this
    if (waiting === null) return false
    this.waiting = null
    this.goOn(waiting.frame)
    this.runRest(waiting)
    return true
  }
}
