/**
 * The server's periodic work, a little at each tick: it ends pauses, samples rates and memory, closes idle
 * connections, drops clients over a soft output limit, and starts compaction. The owner of the timer calls
 * `tick` inside a turn.
 */
import { freeSpares } from '../../shared/bytes/spare-buffers.ts'
import { type Client, clientState, WAITING } from '../../shared/client/client.ts'
import { Defrag } from './defrag.ts'
import type { Engine } from './engine.ts'
import type { Server } from './server.ts'

const SAMPLE_MS = 100
const CLIENTS_MS = 1000
const NEVER_IDLE = clientState.replica | clientState.master | clientState.subscribed | clientState.monitor

export class Cron {
  readonly defrag: Defrag
  private readonly server: Server
  private readonly engine: Engine
  /** When each client was last seen waiting for its reply, wall-clock ms. */
  private readonly waitedAt = new WeakMap<Client, number>()
  private sampledAt = 0
  private clientsAt = 0

  constructor(server: Server, engine: Engine) {
    this.defrag = new Defrag(server)
    this.server = server
    this.engine = engine
  }

  /** `now` is the turn's time, wall-clock ms. */
  tick(now: number): void {
    const { server } = this
    const { clock } = server.parts
    const start = clock.monotonicUs()
    server.pauses.check()
    if (now - this.sampledAt >= SAMPLE_MS || now < this.sampledAt) this.sample(now)
    if (now - this.clientsAt >= CLIENTS_MS || now < this.clientsAt) this.checkClients(now)
    this.engine.backpressure.tick()
    this.defrag.tick(now)
    server.stats.cronUsec += clock.monotonicUs() - start
  }

  private sample(now: number): void {
    this.sampledAt = now
    const { stats } = this.server
    const { commands, log, netIn, netOut, replIn, replOut, loopCycles, loopUsec } = this.server.rates
    log.sample(this.server.replicationLog.end, now)
    commands.sample(stats.commands, now)
    netIn.sample(stats.netIn, now)
    netOut.sample(stats.netOut, now)
    replIn.sample(stats.netReplIn, now)
    replOut.sample(stats.netReplOut, now)
    loopCycles.sample(stats.loopCycles, now)
    loopUsec.sample(stats.loopUsec, stats.loopCycles)
    stats.peakMemory = Math.max(stats.peakMemory, this.server.totalMemory())
  }

  private checkClients(now: number): void {
    this.clientsAt = now
    const { clients, host, settings, usage } = this.server
    const idleMs = settings.timeoutSeconds * 1000
    for (const client of clients.byId.values()) {
      usage.bill(client, now)
      if (client.softLimitSince > 0) this.engine.closing.checkOutput(client)
      // Only its proxy knows whether a routed client uses other shards.
      if (idleMs > 0 && !client.has(NEVER_IDLE) && !client.link?.isRouted)
        this.closeIfIdle(client, idleMs, now)
    }
    usage.forget(now, name => host.users.get(name) !== undefined)
    this.server.buffers.weighAll()
    freeSpares()
    this.engine.clientEviction.check()
  }

  private closeIfIdle(client: Client, idleMs: number, now: number): void {
    const { busyTime, keyspace } = this.server
    const { setBack } = keyspace.state
    if (client.has(WAITING) || client.transport.keeps) this.waitedAt.set(client, now)
    const since = Math.max(client.lastInteraction, this.waitedAt.get(client) ?? 0)
    if (!busyTime.exceeds(idleMs, since + setBack, now + setBack)) return
    this.server.logger.verbose('Closing idle client')
    this.server.close(client, true)
  }
}
