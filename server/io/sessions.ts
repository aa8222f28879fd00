/**
 * Turns accepted sockets into clients: decides which connections are allowed (maxclients, protected mode, a
 * password) and passes their bytes to the engine.
 */
import type { Socket } from 'node:net'
import type { Users } from '../../shared/acl/users.ts'
import type { Client } from '../../shared/client/client.ts'
import { addClient, isLoopback } from '../../shared/io/accepted.ts'
import { ClientLimit, FULL } from '../../shared/io/client-limit.ts'
import { type Connection, descriptorOf } from '../../shared/io/connection.ts'
import type { Descriptors } from '../../shared/io/descriptors.ts'
import type { Engine } from '../engine/engine.ts'
import type { Server } from '../engine/server.ts'
import type { Turns } from './turns.ts'

const DENIED = Buffer.from(
  '-DENIED Redis is running in protected mode because protected mode is enabled and no password is ' +
    'set for the default user. In this mode connections are only accepted from the loopback interface. ' +
    'If you want to connect from external computers to Redis you may adopt one of the following ' +
    "solutions: 1) Just disable protected mode sending the command 'CONFIG SET protected-mode no' from " +
    'the loopback interface by connecting to Redis from the same host the server is running, however ' +
    'MAKE SURE Redis is not publicly accessible from internet if you do so. Use CONFIG REWRITE to make ' +
    'this change permanent. 2) Alternatively you can just disable the protected mode by editing the ' +
    "Redis configuration file, and setting the protected mode option to 'no', and then restarting the " +
    'server. 3) If you started the server manually just for testing, restart it with the ' +
    "'--protected-mode no' option. 4) Setup a an authentication password for the default user. NOTE: " +
    'You only need to do one of the above things in order for the server to start accepting ' +
    'connections from the outside.\r\n',
)

export class Sessions {
  /** Called when a connection is closed, before the engine forgets it. */
  onClosed: (client: Client) => void
  readonly limit: ClientLimit
  private readonly server: Server
  private readonly engine: Engine
  private readonly turns: Turns
  private readonly users: Users
  /** For each connection accepted while the server starts, what serves it; null after `welcome`. */
  private early: (() => void)[] | null

  constructor(server: Server, engine: Engine, turns: Turns, users: Users, descriptors: Descriptors) {
    this.onClosed = () => {}
    this.early = []
    this.limit = new ClientLimit(
      server.store,
      server.clients,
      descriptors,
      () => server.stats.rejectedConnections++,
    )
    this.server = server
    this.engine = engine
    this.turns = turns
    this.users = users
  }

  /** Serves the early connections, and from now on every new one at once. */
  welcome(): void {
    const { early } = this
    this.early = null
    for (const serve of early ?? []) serve()
  }

  /** Takes a new connection; `unixPath` is the path of its unix socket, or null for TCP. */
  accept(connection: Connection, unixPath: string | null): void {
    const { socket } = connection
    const refusal = this.refusal(connection.fd, unixPath !== null, socket.remoteAddress)
    if (refusal !== null) {
      this.server.stats.rejectedConnections++
      connection.refuse(refusal)
    } else if (this.early === null) this.open(connection, unixPath)
    else {
      const release = this.limit.hold(socket)
      this.early.push(() => {
        release()
        if (!socket.destroyed) this.open(connection, unixPath)
      })
    }
  }

  /** Whether `accept` would allow a TCP connection. */
  admits(socket: Socket): boolean {
    return this.refusal(descriptorOf(socket), false, socket.remoteAddress) === null
  }

  private open(connection: Connection, unixPath: string | null): void {
    const { server, engine, turns, users } = this
    const client = addClient(
      connection,
      unixPath,
      { store: server.store, clients: server.clients, users },
      Date.now(),
    )
    server.stats.connections++
    connection.barrier = server.confirmation.barrier(client)
    connection.open({
      data: (chunk, n) => turns.receive(client, chunk, n),
      closed: () => {
        this.onClosed(client)
        engine.disconnected(client)
      },
    })
  }

  /** The error for a connection that is not allowed, or null. */
  private refusal(fd: number, unix: boolean, remote: string | undefined): Uint8Array | null {
    if (this.limit.reached(fd)) return FULL
    if (!this.server.settings.protectedMode || unix || !this.users.default.noPassword) return null
    return remote === undefined || isLoopback(remote) ? null : DENIED
  }
}
