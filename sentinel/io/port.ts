/**
 * The sentinel's own port: listening sockets, idle clients; passes the bytes of connections to the
 * engine.
 */
import { clientState } from '../../shared/client/client.ts'
import type { Connection } from '../../shared/io/connection.ts'
import type { Descriptors } from '../../shared/io/descriptors.ts'
import { Handshakes } from '../../shared/io/handshakes.ts'
import { ListeningSockets } from '../../shared/io/listening-sockets.ts'
import type { Tls } from '../../shared/io/tls.ts'
import { AcceptPolicy } from '../../shared/net/accept-policy.ts'
import type { SentinelEngine } from '../engine/engine.ts'
import type { Sentinel } from '../engine/sentinel.ts'

const DENIED = Buffer.from(
  '-DENIED Redis is running in protected mode because protected mode is enabled and no password is set ' +
    'for the default user. In this mode connections are only accepted from the loopback interface. Set ' +
    'protected-mode no or requirepass in the configuration file of this sentinel and restart it to ' +
    'connect from elsewhere.\r\n',
)

export class Port {
  private readonly sentinel: Sentinel
  private readonly engine: SentinelEngine
  private readonly policy: AcceptPolicy
  private readonly sockets: ListeningSockets

  constructor(engine: SentinelEngine, descriptors: Descriptors, tls: Tls) {
    const { store, log, clients, stats } = engine.sentinel
    this.sentinel = engine.sentinel
    this.engine = engine
    const { users } = engine.ctx.host
    this.policy = new AcceptPolicy({ store, clients, users, stats, descriptors, denied: DENIED })
    this.sockets = new ListeningSockets({
      store,
      log,
      handshakes: new Handshakes(store, log, tls, this.policy.limit),
      accept: (connection, unixPath) => this.accept(connection, unixPath),
    })
  }

  /** Opens the sockets. Returns null, or the reason to exit. */
  open(): Promise<string | null> {
    return this.sockets.open()
  }

  close(): void {
    this.sockets.close()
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

  private accept(connection: Connection, unixPath: string | null): void {
    const { sentinel, engine, policy } = this
    if (!policy.admit(connection)) return
    const client = policy.addClient(connection, unixPath, sentinel.clock.wallMs())
    connection.open({
      data: (chunk, n) => engine.receive(client, chunk, n),
      closed: () => engine.disconnected(client),
    })
  }
}
