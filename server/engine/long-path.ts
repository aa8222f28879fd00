/**
 * The way of a request that may not run at once: its command is unknown, its client is in a special state, or
 * a gate is closed. `Engine.execute` has the short path.
 */
import { type Client, clientState, MUTED } from '../../shared/client/client.ts'
import { type CommandEntry, flagBit } from '../../shared/command/entry.ts'
import type { CommandTable } from '../../shared/command/table.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { ReplyWriter } from '../../shared/resp/reply-writer.ts'
import type { Gates } from './admission/gates.ts'
import { refuse } from './admission/refuse.ts'
import { arityError, isHttp, unknownCommand } from './admission/unknown-command.ts'
import type { Backpressure } from './buffers/backpressure.ts'
import type { Closing } from './closing.ts'
import type { MeasuredEngine, Router } from './router.ts'
import type { Server } from './server.ts'
import { DOOMED, enqueue } from './transaction.ts'
import type { Postponed } from './waiting/postponed.ts'

const { blocked, postponed, replySkip, replySkipNext, master } = clientState

/** The engine, as far as this path needs it. */
interface Engine extends MeasuredEngine {
  readonly commands: CommandTable
  readonly closing: Closing
  readonly postponed: Postponed
  readonly backpressure: Backpressure
}

export class LongPath {
  private readonly server: Server
  private readonly engine: Engine
  private readonly gates: Gates
  private readonly router: Router | null
  private readonly reply: ReplyWriter

  constructor(server: Server, engine: Engine, gates: Gates) {
    this.server = server
    this.engine = engine
    this.gates = gates
    this.router = server.router
    this.reply = server.reply
  }

  /** Makes every check in Redis's order; then queues, postpones or runs the command. */
  take(client: Client, entry: CommandEntry | null, args: Args): void {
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
    const refusal = entry === null ? unknownCommand(this.engine.commands, args) : arityError(entry, args)
    if (entry === null && isHttp(args)) this.engine.closing.endHttp(client)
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
  pass(client: Client, entry: CommandEntry, args: Args, again: boolean): void {
    const { link } = client
    const checked = this.gates.check(client, entry, args)
    const verdict = link !== null && checked === 'run' ? link.admits(entry, args, again) : checked
    const { clients } = this.server
    // The client hears of the keys that the checks have evicted before it gets its reply.
    if (clients.own.length > 0) clients.settle()
    if (link?.turnsAway(verdict, again)) this.engine.postponed.add(client, args, false)
    else if (verdict === 'run') {
      const throttle = this.server.buffers.isTight ? this.engine.backpressure.throttle : null
      if (throttle?.takes(client, entry, args, again)) return
      link?.runs(entry)
      if (!again && link?.answersResend(entry, args)) return
      const { state } = this.server.keyspace
      state.noTouch = client.has(clientState.noTouch)
      const { notifications, replicationLog } = this.server
      const isJoined = (entry.flags & flagBit.write) !== 0 && entry.keys.any && notifications.begin()
      const { end } = replicationLog
      if (this.router?.stats.enabled) this.router.stats.call(this.engine, client, entry, args, again)
      else this.engine.call(client, entry, args)
      if (isJoined) notifications.commit()
      if (isJoined && replicationLog.end !== end) client.logged = replicationLog.end
      state.noTouch = false
      throttle?.ran(client, entry, args)
      const { monitors } = this.server
      if (monitors.size > 0 && !again) monitors.feed(client, entry, args)
    } else if (verdict === 'queue') {
      // EXEC will refuse this transaction, so its commands need no memory.
      if (!client.has(DOOMED)) enqueue(client, entry, args)
      this.reply.status('QUEUED')
    } else if (typeof verdict === 'string') this.engine.postponed.add(client, args, verdict === 'throttle')
    else refuse(this.server, client, entry, args, verdict.error)
  }
}
