/** Turns accepted connections into clients of the engine, and closes idle ones. */
import { clientState } from '../../shared/client/client.ts'
import { AcceptPolicy } from '../../shared/net/accept-policy.ts'
import type { Session } from '../../shared/net/reserve.ts'
import type { Accepted, ConnectionEvents, DescriptorLimit } from '../../shared/ports/network.ts'
import type { Timers } from '../../shared/ports/timers.ts'
import type { SentinelEngine } from '../engine/engine.ts'
import type { Sentinel } from '../engine/sentinel.ts'

const DENIED = Buffer.from(
  '-DENIED Redis is running in protected mode because protected mode is enabled and no password is set ' +
    'for the default user. In this mode connections are only accepted from the loopback interface. Set ' +
    'protected-mode no or requirepass in the configuration file of this sentinel and restart it to ' +
    'connect from elsewhere.\r\n',
)

export class Sessions {
  readonly policy: AcceptPolicy
  private readonly sentinel: Sentinel
  private readonly engine: SentinelEngine

  constructor(engine: SentinelEngine, descriptors: DescriptorLimit, timers: Timers) {
    const { store, clients, stats } = engine.sentinel
    const { users } = engine.ctx.host
    const parts = { store, clients, users, stats, descriptors, timers }
    this.policy = new AcceptPolicy({ ...parts, denied: DENIED, awaitsReplica: () => false })
    this.sentinel = engine.sentinel
    this.engine = engine
  }

  /** Closes clients that have been idle for longer than `timeout`, except subscribers. */
  dropIdle(): void {
    const { clients, clock, store, log } = this.sentinel
    const limitMs = store.number('timeout') * 1000
    if (limitMs === 0) return
    const now = clock.wallMs()
    for (const client of clients.byId.values()) {
      if (client.has(clientState.subscribed | clientState.blocked)) continue
      if (now - client.lastInteraction <= limitMs) continue
      log.verbose('Closing idle client')
      this.sentinel.close(client, true)
    }
  }

  /** `unixPath` is the path of the connection's unix socket, or null for TCP. */
  accept(connection: Accepted, unixPath: string | null): void {
    const begin = (): Session => this.begin(connection, unixPath)
    if (this.policy.admit(connection, begin)) connection.open(begin().events)
  }

  private begin(connection: Accepted, unixPath: string | null): Session {
    const { sentinel, engine, policy } = this
    const client = policy.addClient(connection, unixPath, sentinel.clock.wallMs())
    const events: ConnectionEvents = {
      data: (chunk, n) => engine.receive(client, chunk, n),
      ended: () => engine.ended(client),
      closed: () => engine.disconnected(client),
    }
    return { client, events }
  }
}
