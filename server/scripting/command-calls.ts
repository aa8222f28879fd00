/** redis.call and redis.pcall: run a command for a script. */
import { clientState } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { Gates } from '../engine/admission/gates.ts'
import type { Engine } from '../engine/engine.ts'
import { Captured } from './captured.ts'
import type { Job } from './job.ts'

/** After a command that took longer than this, Lua checks the time, us. */
const LONG_US = 50

export class CommandCalls {
  /** Made for the first command. */
  private captured: Captured | null = null
  private readonly engine: Engine
  private readonly gates: Gates

  constructor(engine: Engine, gates: Gates) {
    this.engine = engine
    this.gates = gates
  }

  /** Called when a job has ended: a long reply is not needed any more. */
  rest(): void {
    this.captured?.end(0)
  }

  /** Runs a command; returns its reply, or the error that refused it. */
  call(job: Job, args: Args, protocol: number): Captured {
    const { engine } = this
    const captured = (this.captured ??= new Captured())
    const { reply, monitors } = engine.server
    const entry = engine.find(args)
    const refusal = this.refusal(job, entry, args)
    const apart = refusal === null && job.debugging?.sandbox?.call(job.client, entry!, args, protocol)
    if (apart) {
      // The data is unchanged, so the script can still be killed.
      job.wrote = false
      return apart
    }
    if (refusal === null) this.gates.quorum?.called(job.client, entry!, args)
    reply.capture(captured, captured.buffer, protocol === 3)
    try {
      if (refusal === null) engine.call(job.client, entry!, args)
      else this.reject(entry, refusal)
    } finally {
      captured.end(reply.endCapture())
    }
    captured.tookLong = refusal === null && engine.timer.lastUsec > LONG_US
    if (refusal === null && monitors.size > 0) monitors.feedCall(job.client, entry!, args)
    return captured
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
    if (!entry.takes(args.argc) || entry.run === null)
      return 'Wrong number of args calling Redis command from script'
    return job.debugging?.sandbox?.refusal(entry) ?? this.gates.scripts.call(job.client, entry, args, job)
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
