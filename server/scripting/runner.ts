/**
 * Runs scripts and functions: passes them keys and arguments, turns their result or error into the reply, and
 * handles what they request from the server meanwhile.
 */
import type { Args } from '../../shared/resp/args.ts'
import type { Gates } from '../engine/admission/gates.ts'
import type { Engine } from '../engine/engine.ts'
import type { Frame } from '../engine/nested.ts'
import { TO_ALL } from '../engine/propagation.ts'
import { CommandCalls } from './command-calls.ts'
import { type Job, killCommand } from './job.ts'
import type { CommandReply, ScriptWorld } from './lua/redis/host.ts'
import { SlowScript } from './slow-script.ts'

const LEVELS = ['debug', 'verbose', 'notice', 'warning'] as const

export class Runner implements ScriptWorld {
  readonly slow: SlowScript
  /** Called when Lua runs without a job; see `look`. */
  onLook: () => boolean = () => false
  /** Registers functions while a library is being loaded; see `ScriptWorld`. */
  register: ScriptWorld['register'] = () => null
  private readonly engine: Engine
  private readonly calls: CommandCalls
  /** The running or suspended job. */
  private job: Job | null = null
  private frame: Frame | null = null

  constructor(engine: Engine, gates: Gates, soon: (step: () => void) => void) {
    this.slow = new SlowScript(engine, gates, soon, () => this.finish())
    this.engine = engine
    this.calls = new CommandCalls(engine, gates)
  }

  get version(): string {
    return this.engine.server.store.text('reported-redis-version')
  }

  /**
   * Runs a job with the request's keys, which are `keys` arguments from 3 on, and the arguments after them.
   */
  run(job: Job, keys: number): void {
    const { lua, request, what, debugging } = job
    const { nested, ctx, timer, server } = this.engine
    this.job = job
    const frame = nested.enter(job.client, true)
    this.frame = frame
    ctx.inScript = true
    this.slow.watch(job, frame)
    const ended = debugging?.step(request, keys) ?? lua.run(what.code, request, keys, server.reply.resp3)
    if (!ended) return this.slow.suspended()
    this.finish()
    timer.leave(frame.entry, frame.since)
  }

  /** The job has ended: sends its reply. */
  private finish(): void {
    const job = this.job!
    const frame = this.frame!
    const { lua, client } = job
    const { ctx, nested, propagation } = this.engine
    nested.complete(frame)
    ctx.inScript = false
    const { db } = client
    client.db = frame.db
    propagation.targets = TO_ALL
    this.job = null
    this.frame = null
    this.calls.rest()
    if (job.debugging?.pause(db)) return
    this.reply(job)
    lua.rest()
  }

  private reply({ lua, what, isFunction }: Job): void {
    const { reply, stats, logger } = this.engine.server
    const raised = lua.raised()
    if (raised === null) {
      if (lua.send(reply)) stats.countedBefore = true
      return
    }
    const { text, place, counted } = raised
    if (counted) stats.countedBefore = true
    reply.error(text + (place === '' ? '' : ` script: ${what.name}, on ${place}.`))
    if (this.slow.killed) logger.notice(`Lua script killed by user with ${killCommand(isFunction)}.`)
  }

  // What the script asks for; see ScriptWorld
  // ------------------------------------------

  look(): boolean {
    return this.job === null ? this.onLook() : this.slow.look()
  }

  call(args: Args, protocol: number): CommandReply {
    return this.calls.call(this.job!, args, protocol)
  }

  mayRun(args: Args): boolean | null {
    return this.calls.mayRun(this.job!, args)
  }

  log(level: number, text: string): void {
    this.engine.server.logger[LEVELS[level]!](text)
  }

  setReplication(flags: number): void {
    this.engine.propagation.targets = flags
  }
}
