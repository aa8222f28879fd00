/** redis.call and redis.pcall: run a command with its arguments directly from Lua's memory. */
import { clientState } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Gates } from '../engine/admission/gates.ts'
import type { Engine } from '../engine/engine.ts'
import type { Job } from './job.ts'

/** After a command that took longer than this, Lua checks the time, us. */
const LONG_US = 50
const TOOK_LONG = -1

export class CommandCalls {
  /** An exception of our own that passed through Lua; thrown again at the end of the job. */
  fault: unknown
  private readonly engine: Engine
  private readonly gates: Gates

  constructor(engine: Engine, gates: Gates) {
    this.fault = null
    this.engine = engine
    this.gates = gates
  }

  /**
   * Runs a command and puts its reply, or the error that refused it, into Lua's memory; see `ScriptWorld`.
   */
  call(job: Job, args: Args, protocol: number): number {
    const { engine } = this
    const { captured } = job.interpreter
    const { reply, monitors } = engine.server
    const entry = engine.find(args)
    const refusal = this.refusal(job, entry, args)
    reply.capture(captured, captured.begin(), protocol === 3)
    let size = 0
    try {
      if (refusal === null) engine.call(job.client, entry!, args)
      else this.reject(entry, refusal)
    } catch (error) {
      this.fault = error
      throw error
    } finally {
      size = captured.end(reply.endCapture())
    }
    if (refusal !== null) return 0
    if (monitors.size > 0) monitors.feedCall(job.client, entry!, args)
    return size === 0 && engine.timer.lastUsec > LONG_US ? TOOK_LONG : size
  }

  /** redis.acl_check_cmd: whether the user may run a command; null when there is no such command. */
  mayRun({ client }: Job, args: Args): boolean | null {
    const { engine } = this
    const entry = engine.find(args)
    if (entry === null) return null
    const user = engine.server.host.users.get(client.user)
    return !client.has(clientState.limited) || (user?.check(entry, args, client.db) ?? null) === null
  }

  private refusal(job: Job, entry: CommandEntry | null, args: Args): string | null {
    if (entry === null) return 'Unknown Redis command called from script'
    const { arity } = entry
    const right = arity > 0 ? args.argc === arity : args.argc >= -arity
    if (!right || entry.run === null) return 'Wrong number of args calling Redis command from script'
    return this.gates.scripts.call(job.client, entry, args, job)
  }

  /** As outside a script, a command that may not run is counted as rejected. */
  private reject(entry: CommandEntry | null, why: string): void {
    const { stats, reply } = this.engine.server
    const { errors, lastError } = reply
    const text = why.startsWith('-') && why.includes(' ') ? why.slice(1) : `ERR ${why.replace(/^-/, '')}`
    if (entry !== null) entry.rejected++
    stats.error(text)
    reply.error(text)
    // The client has not received this error.
    reply.errors = errors
    reply.lastError = lastError
  }
}
