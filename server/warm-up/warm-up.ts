/**
 * The first requests of a process are slow: each function they call is compiled, then interpreted, and
 * optimised only after some time. So a second server, with its own data, configuration, statistics and slow
 * log, serves a rehearsal and is then discarded. The two servers share nothing but their code.
 * `server/io/rehearse.ts` decides when this happens.
 */

import { Users } from '../../shared/acl/users.ts'
import { type Viewed, viewedBuffer } from '../../shared/bytes/view.ts'
import type { Client } from '../../shared/client/client.ts'
import type { Command } from '../../shared/command/command.ts'
import { CommandTable } from '../../shared/command/table.ts'
import type { Clock } from '../../shared/ports/clock.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { Observe } from '../../shared/ports/observe.ts'
import type { Random } from '../../shared/ports/random.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import { createServerConfig } from '../config/server-config.ts'
import { Gates } from '../engine/admission/gates.ts'
import { Engine } from '../engine/engine.ts'
import { Server, type World } from '../engine/server.ts'
import { Scripting } from '../scripting/scripting.ts'
import type { Subsystems } from '../subsystems.ts'
import { rehearseSnapshot } from './rehearsed-snapshot.ts'
import { rehearsal, type Words } from './requests.ts'

interface WarmUpParts {
  // biome-ignore lint/suspicious/noExplicitAny: the context type is the commands' own affair.
  readonly commands: readonly Command<any>[]
  readonly clock: Clock
  readonly random: Random
  readonly observe: Observe
  /** Used only for facts about the process. */
  readonly world: World
}

/** Longer than any request of the rehearsal. */
const BUFFER_BYTES = 4096

export class WarmUp {
  /** The server that rehearses. */
  readonly server: Server
  private readonly clock: Clock
  private readonly engine: Engine
  private readonly client: Client
  /**
   * Has the same type as the buffer that sockets read into: for another type V8 would have to optimise again.
   */
  private readonly received: Buffer & Viewed
  private readonly requests: Iterator<Words>

  constructor(parts: WarmUpParts) {
    this.clock = parts.clock
    this.engine = privateEngine(parts).engine
    this.server = this.engine.server
    const place = '127.0.0.1:0'
    this.client = this.server.clients.add(new Nobody(), place, place, false, parts.clock.wallMs())
    this.received = viewedBuffer(BUFFER_BYTES)
    this.requests = rehearsal(() => rehearseSnapshot(this.server))
  }

  /** Serves requests for about `budgetUs`; true when there are more. */
  slice(budgetUs: number): boolean {
    const untilUs = this.clock.monotonicUs() + budgetUs
    do {
      const { value, done } = this.requests.next()
      if (done === true) {
        this.forget()
        return false
      }
      this.serve(value)
    } while (this.clock.monotonicUs() < untilUs)
    return true
  }

  /** Each request is the only one of its turn, like that of a client who waits for each reply. */
  private serve(words: Words): void {
    const { engine, received } = this
    engine.turn(this.clock.wallUs() / 1000)
    engine.receive(this.client, received, write(words, received))
    engine.endTurn()
  }

  /** Frees the second server's memory. */
  private forget(): void {
    const { keyspace } = this.server
    keyspace.flushAll()
    while (keyspace.reclaim());
    keyspace.arena.pool.purge()
  }
}

const silent: Log = { debug() {}, verbose() {}, notice() {}, warning() {} }

type Lua = ConstructorParameters<typeof Scripting>[2]
const NO_LUA = {} as Lua

/** The parts of a server that has neither files nor links. */
export function onlyScripting(scripting: Scripting): Subsystems {
  return {
    scripting,
    persistence: null,
    replication: null,
    migrations: { sockets: 0 },
  } as unknown as Subsystems
}

/** Creates a separate server that no client can reach. */
export function privateEngine(parts: WarmUpParts, lua = NO_LUA): { engine: Engine; gates: Gates } {
  return engineOf(secondServer(parts), new CommandTable(parts.commands), lua)
}

/** Creates the second server, with the default configuration. */
function secondServer({ clock, random, observe, world }: WarmUpParts): Server {
  const { store, settings } = createServerConfig()
  const server = new Server({ store, settings, clock, random, log: silent, observe, world })
  server.log.mode({ backlog: true })
  return server
}

function engineOf(server: Server, commands: CommandTable, lua: Lua): { engine: Engine; gates: Gates } {
  const isReplica = () => false
  const gates = new Gates(server, {
    isReplica,
    primary: () => '',
    linkUp: () => true,
    goodReplicas: () => 0,
    makeRoom: () => true,
    diskError: () => null,
  })
  const engine = new Engine(server, commands, gates, new Users(commands))
  engine.ctx.node = onlyScripting(new Scripting(engine, gates, lua))
  gates.refresh()
  return { engine, gates }
}

/** Discards the replies. */
class Nobody implements Transport {
  send(): boolean {
    return true
  }

  pending(): number {
    return 0
  }

  drained(): void {}
  end(): void {}
  destroy(): void {}
  pause(): void {}
}

/** Writes a request to the beginning of `bytes`; returns its length in bytes. */
function write(words: Words, bytes: Buffer): number {
  const bulks = words.map(word => `$${String(word).length}\r\n${word}\r\n`)
  return bytes.latin1Write(`*${words.length}\r\n${bulks.join('')}`)
}
