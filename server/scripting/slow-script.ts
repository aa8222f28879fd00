/**
 * Suspends a script that runs longer than busy-reply-threshold every few milliseconds: other clients then get
 * BUSY errors and can stop it. The data does not change for them meanwhile, so the script remains atomic.
 */
import { clientState, MUTED } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Gates } from '../engine/admission/gates.ts'
import type { Engine } from '../engine/engine.ts'
import type { Frame } from '../engine/nested.ts'
import { OutcomeWait } from '../engine/waiting/outcome-wait.ts'
import { type Job, killCommand } from './job.ts'

/** How long a slow script runs between two suspensions, us. */
const STEP_US = 2000

/** How a slow job continues. */
interface Delay {
  readonly wait: OutcomeWait
  /** A copy of the request, for FUNCTION STATS and the slow log. */
  readonly request: Args
  readonly entry: CommandEntry
}

export class SlowScript {
  /** Whether a client has asked to stop the running job. */
  killed: boolean
  private readonly engine: Engine
  private readonly gates: Gates
  /** Runs a step after the event loop has gone round. */
  private readonly soon: (step: () => void) => void
  /** Sends the reply of a suspended job that has ended. */
  private readonly finish: () => void
  private job: Job | null
  private frame: Frame | null
  private delay: Delay | null
  /** Wall-clock ms when it began: for a script, time stands still. */
  private wallMs: number
  private startedUs: number
  /** When to suspend the job next. */
  private pauseUs: number

  constructor(engine: Engine, gates: Gates, soon: (step: () => void) => void, finish: () => void) {
    this.killed = false
    this.engine = engine
    this.gates = gates
    this.soon = soon
    this.finish = finish
    this.job = null
    this.frame = null
    this.delay = null
    this.wallMs = 0
    this.startedUs = 0
    this.pauseUs = 0
  }

  /** Called when a job begins. */
  watch(job: Job, frame: Frame): void {
    this.killed = false
    this.job = job
    this.frame = frame
  }

  /** Microseconds since the beginning of the job that other clients wait for. */
  elapsed(): number {
    return this.engine.server.parts.clock.monotonicUs() - this.startedUs
  }

  /** The job that other clients wait for, and its request; null when there is none. */
  get running(): { job: Job; request: Args } | null {
    return this.delay === null ? null : { job: this.job!, request: this.delay.request }
  }

  /** Called by Lua periodically; returns whether the job must be suspended. */
  look(): boolean {
    const now = this.engine.server.parts.clock.monotonicUs()
    if (now - this.frame!.since > STEP_US / 2) this.gates.quorum?.mayStall()
    return now >= (this.delay === null ? this.patience(this.job!) : this.pauseUs)
  }

  /** Until when other clients may wait for a job without a reply, monotonic us. */
  private patience(job: Job): number {
    const { busyReplyThresholdMillis } = this.engine.server.settings
    // Our primary's stream, and a file that is being loaded, wait for the end of each command.
    const suspends = busyReplyThresholdMillis > 0 && !job.client.has(clientState.master)
    return suspends ? this.frame!.since + busyReplyThresholdMillis * 1000 : Number.POSITIVE_INFINITY
  }

  private begin(job: Job): void {
    const { server, ctx } = this.engine
    this.wallMs = ctx.now
    this.startedUs = this.frame!.since
    const command = killCommand(job.isFunction)
    const ms = Math.floor(this.elapsed() / 1000)
    server.logger.warning(
      `Slow script detected: still in execution after ${ms} milliseconds. You can try killing the script ` +
        `using the ${command} command. Script name is: ${job.what.name}.`,
    )
    const { entry } = this.frame!
    this.delay = { wait: new OutcomeWait(job.client), request: job.request.clone(), entry }
    server.setBusy(`BUSY Redis is busy running a script. You can only call ${command} or SHUTDOWN NOSAVE.`)
  }

  /** The first suspension: the command has not replied, and its client is blocked. */
  suspended(): void {
    this.begin(this.job!)
    this.engine.waiting.begin(this.delay!.wait)
    this.pause()
  }

  /** Suspends the script; it is resumed after other clients were served. */
  private pause(): void {
    const { engine } = this
    this.job!.client.set(clientState.blocked)
    engine.nested.suspend(this.frame!)
    engine.time.follow()
    this.soon(() => this.goOn())
  }

  private goOn(): void {
    const { wallMs } = this
    const { ctx, server, nested } = this.engine
    // The commands of a blocked client would be neither timed nor counted.
    this.job!.client.clear(clientState.blocked)
    nested.goOn(this.frame!)
    ctx.now = wallMs
    server.keyspace.state.setNow(wallMs)
    this.pauseUs = server.parts.clock.monotonicUs() + STEP_US
    const { lua, isFunction } = this.job!
    // The text for a function is Valkey's: Redis names SCRIPT KILL for both.
    const how = isFunction ? 'FUNCTION KILL.' : 'SCRIPT KILL...'
    if (this.killed) lua.abort(`Script killed by user with ${how}`)
    if (this.killed || lua.resume()) this.ended()
    else this.pause()
  }

  /** A suspended job has ended: its client gets the reply, and all others are served again. */
  private ended(): void {
    const { engine } = this
    const { server, nested, waiting, keyWaits } = engine
    const { reply } = server
    const { client } = this.job!
    const { wait, entry, request } = this.delay!
    const usec = this.elapsed()
    this.delay = null
    server.setBusy(null)
    const before = engine.enter(client)
    const muted = client.has(MUTED)
    if (muted) reply.mute()
    const { errors } = this.frame!
    this.finish()
    engine.timer.pause(this.frame!.since)
    engine.timer.onSlow(entry, usec, client, request)
    engine.late.ended(client, reply.errors === errors ? null : reply.lastError, usec)
    if (nested.continueTransaction() && !client.has(clientState.blocked)) engine.late.ended(client, null)
    if (muted) reply.unmute()
    engine.leave(before)
    engine.time.follow()
    // Another script in the same transaction may already block the client again.
    if (!client.has(clientState.blocked)) waiting.served(wait)
    if (keyWaits.ready) keyWaits.serve()
    // The reply leaves first: deferred work may close connections.
    reply.spill()
    server.runDeferred()
  }

  /** SCRIPT KILL or FUNCTION KILL: returns why the running job cannot be stopped, or null. */
  kill(isFunction: boolean): string | null {
    if (this.delay === null) return 'NOTBUSY No scripts in execution right now.'
    const job = this.job!
    if (job.client.has(clientState.master)) {
      return (
        'UNKILLABLE The busy script was sent by a master instance in the context of replication and cannot ' +
        'be killed.'
      )
    }
    if (job.wrote) {
      return (
        'UNKILLABLE Sorry the script already executed write commands against the dataset. You can either ' +
        'wait the script termination or kill the server in a hard way using the SHUTDOWN NOSAVE command.'
      )
    }
    if (job.isFunction !== isFunction) return this.engine.server.busy
    this.killed = true
    return null
  }
}
