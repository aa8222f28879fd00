/**
 * Everything of a sentinel process in one place: the core's state, its clients' connections, configuration
 * and statistics. It makes no decisions: the core does, driven by the shell (node/shell.ts).
 *
 * A client's command that the core must decide goes through `ask`: the connection waits, as if blocked, until
 * the core answers, possibly only after its state is on disk. So replies keep the order of the requests.
 */
import { AclLog } from '../../shared/acl/acl-log.ts'
import type { Files } from '../../shared/acl/user-file.ts'
import { type Client, clientState } from '../../shared/client/client.ts'
import { Clients } from '../../shared/client/clients.ts'
import type { ConfigStore } from '../../shared/config/store.ts'
import { Shortages } from '../../shared/health/shortages.ts'
import type { KeptJournal } from '../../shared/journal/recorder.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Certificates, Resources } from '../../shared/ports/process.ts'
import type { Random } from '../../shared/ports/random.ts'
import { PubSub } from '../../shared/pubsub/pubsub.ts'
import { type ReplySink, ReplyWriter, replyBuffer } from '../../shared/resp/reply-writer.ts'
import type { CoreCommand, Event } from '../core/events.ts'
import type { SentinelState } from '../core/types.ts'
import { Stats } from './stats.ts'

/** Information about the process, for INFO. */
export interface ProcessInfo {
  /** Null or missing while nothing uses TLS. */
  certificates?: Certificates | null
  resources?: Resources
  pid: number
  /** Seconds. */
  cpuUser: number
  cpuSystem: number
  executable: string
  configFile: string
  os: string
  heapUsed: number
  /** Node's version, in place of gcc's. */
  nodeVersion: string
  /** Holdfast's own version, and the first eight characters of the commit. */
  version: string
  commit: string
}

/** What the commands need from the outside world. */
export interface World extends Files {
  process(): ProcessInfo
  /** Resolves a host name if names are allowed; `done` may be called at once. */
  prepareHost(host: string, done: () => void): void
  /** SHUTDOWN: ends the process in an orderly way after this turn. */
  shutdown(): void
}

interface SentinelParts {
  state: SentinelState
  store: ConfigStore
  clock: Clock
  random: Random
  log: Log
  world: World
}

/** A client's request that the core has not answered yet. */
export interface Asked {
  client: Client
  /** Whether CLIENT REPLY turned off the reply. */
  muted: boolean
}

export class Sentinel implements ReplySink {
  readonly shortages: Shortages = new Shortages()
  readonly state: SentinelState
  readonly store: ConfigStore
  readonly clock: Clock
  readonly random: Random
  readonly log: Log
  readonly world: World
  readonly reply: ReplyWriter
  readonly clients: Clients
  readonly pubsub: PubSub
  readonly stats: Stats
  readonly aclLog: AclLog
  /** By the master's name. The directive `journal` says whether there are any. */
  readonly journals: Map<string, KeptJournal> = new Map()
  /** Wall-clock ms. */
  readonly startedAt: number
  /** INFO's run_id; the sentinel's own identity is `state.myid`. */
  readonly runId: string
  /** Pending requests, by the number that the core uses in its answer. */
  readonly asked: Map<number, Asked>
  /**
   * Passes an event to the core; its actions are performed before this returns, unless the core is already at
   * work. Set when the shell exists.
   */
  deliver: (event: Event) => void
  private nextRequest: number

  constructor(parts: SentinelParts) {
    this.state = parts.state
    this.store = parts.store
    this.clock = parts.clock
    this.random = parts.random
    this.log = parts.log
    this.world = parts.world
    this.reply = new ReplyWriter(this)
    this.clients = new Clients(this.reply)
    this.pubsub = new PubSub(this.clients)
    this.stats = new Stats()
    this.aclLog = new AclLog()
    this.startedAt = parts.clock.wallMs()
    this.runId = parts.random.hex(40)
    this.asked = new Map()
    this.deliver = () => {}
    this.nextRequest = 1
  }

  /** The core's time: monotonic, whole milliseconds. */
  now(): number {
    return coreTime(this.clock)
  }

  /** Passes a command of `client` to the core; `args` are latin1. */
  ask(client: Client, name: CoreCommand, args: string[]): void {
    const number = this.expect(client)
    this.deliver({ type: 'command', client: number, name, args })
  }

  /** Like `ask`, after a host name among the arguments had time to be resolved. */
  askAboutHost(client: Client, host: string, name: CoreCommand, args: string[]): void {
    const number = this.expect(client)
    this.world.prepareHost(host, () => this.deliver({ type: 'command', client: number, name, args }))
  }

  private expect(client: Client): number {
    const number = this.nextRequest++
    this.asked.set(number, { client, muted: this.reply.muted })
    client.set(clientState.blocked)
    return number
  }

  /** Never needed, because the engine sends after each client; see ReplySink. */
  piece(): void {}

  /** Sends replies to the client whose request is running; see ReplySink. */
  flush(buf: Uint8Array, start: number, end: number): Uint8Array {
    const client = this.clients.current
    if (client === null || end === start || client.has(clientState.closed)) return buf
    client.bytesOut += end - start
    this.stats.netOut += end - start
    this.stats.writes++
    return client.transport.send(buf, start, end) ? buf : replyBuffer()
  }

  /** Closes a client's connection: now, or after its pending replies. */
  close(client: Client, now: boolean): void {
    if (now) {
      client.transport.destroy()
      client.set(clientState.closed)
    } else client.set(clientState.closeAfterReply)
  }
}

/** The core's `now`. */
export function coreTime(clock: Clock): number {
  return Math.floor(clock.monotonicUs() / 1000)
}
