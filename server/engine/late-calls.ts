/** Requests that run or end later than they were read, because they were postponed or have waited. */
import { type Client, clientState, MUTED, SILENCED } from '../../shared/client/client.ts'
import type { CommandEntry } from '../../shared/command/entry.ts'
import type { Args } from '../../shared/resp/args.ts'
import type { CallTimer } from './call-timer.ts'
import type { LongPath } from './long-path.ts'
import type { Server } from './server.ts'
import type { KeyWaits } from './waiting/key-waits.ts'
import type { Runner } from './waiting/wait.ts'

const { blocked, replySkip } = clientState

/** The engine, as far as these need it. */
interface Engine {
  readonly timer: CallTimer
  readonly longPath: LongPath
  readonly keyWaits: KeyWaits
  find(args: Args): CommandEntry | null
  enter(client: Client): Client | null
  leave(before: Client | null): void
  resume(client: Client): void
}

export class LateCalls implements Runner {
  private readonly server: Server
  private readonly engine: Engine

  constructor(server: Server, engine: Engine) {
    this.server = server
    this.engine = engine
  }

  /** Runs a request that was postponed, then the requests after it. */
  retry(client: Client, args: Args): void {
    const before = this.engine.enter(client)
    this.engine.longPath.take(client, this.engine.find(args), args)
    this.engine.leave(before)
    if (this.engine.keyWaits.ready) this.engine.keyWaits.serve()
    this.resume(client)
  }

  rerun(client: Client, entry: CommandEntry, args: Args): void {
    const before = this.engine.enter(client)
    const muted = client.has(MUTED)
    if (muted) this.server.reply.mute()
    this.engine.longPath.pass(client, entry, args, true)
    if (muted) this.server.reply.unmute()
    if (!client.has(blocked)) client.clear(replySkip)
    this.engine.leave(before)
  }

  ended(client: Client, error: string | null, usec = 0): void {
    const { stats } = this.server
    const entry = client.lastCommand!
    entry.calls++
    client.commandsRun++
    stats.commands++
    this.engine.timer.ended(entry, usec)
    this.server.router?.stats.ended(client, usec)
    if (error === null) return
    entry.failed++
    stats.error(error)
  }

  answer(client: Client, reply: Uint8Array): void {
    client.link?.answered(reply)
    if (!client.has(SILENCED)) {
      this.server.clients.queue(client, reply)
      this.server.router?.stats.answered(client, reply.length)
    }
    client.clear(replySkip)
  }

  resume(client: Client): void {
    this.engine.resume(client)
  }
}
