/**
 * Which connections are allowed (maxclients, protected mode), and how one becomes a client: the same for
 * servers and sentinels.
 */
import { logInByCertificate, logOut } from '../acl/log-in.ts'
import type { Users } from '../acl/users.ts'
import type { Client } from '../client/client.ts'
import type { Clients } from '../client/clients.ts'
import { isLoopback } from '../client/local.ts'
import type { ConfigStore } from '../config/store.ts'
import type { Accepted, DescriptorLimit } from '../ports/network.ts'
import type { Timers } from '../ports/timers.ts'
import { ClientLimit } from './client-limit.ts'
import { Reserve, type Session } from './reserve.ts'

const FULL = Buffer.from('-ERR max number of clients reached\r\n')

interface Parts {
  readonly store: ConfigStore
  readonly clients: Clients
  readonly users: Users
  readonly stats: { connections: number; rejectedConnections: number }
  readonly descriptors: DescriptorLimit
  /** The error for a connection that protected mode keeps out. */
  readonly denied: Uint8Array
  readonly timers: Timers
  /** See `ReserveParts`. */
  awaitsReplica(host: string | undefined): boolean
}

export class AcceptPolicy {
  readonly limit: ClientLimit
  private readonly parts: Parts
  private readonly reserve: Reserve

  constructor(parts: Parts) {
    const { store, clients, descriptors, stats, users, timers, awaitsReplica } = parts
    this.parts = parts
    this.limit = new ClientLimit(store, clients, descriptors, () => stats.rejectedConnections++)
    const turnAway = (connection: Accepted): void => this.refuse(connection, FULL)
    this.reserve = new Reserve({ users, timers, awaitsReplica, turnAway, limit: this.limit })
  }

  /** The error for a connection that gets no ordinary place, or null. See `Accepted` for the arguments. */
  refusal(fd: number, remoteHost: string | undefined): Uint8Array | null {
    if (this.limit.reached(fd)) return FULL
    return this.protects(remoteHost) ? this.parts.denied : null
  }

  private protects(remoteHost: string | undefined): boolean {
    const { store, users } = this.parts
    if (!store.bool('protected-mode') || !users.default.noPassword) return false
    return remoteHost !== undefined && !isLoopback(remoteHost)
  }

  /**
   * Whether the connection gets an ordinary place. Otherwise it gets its error and is closed, or else a
   * place of the reserve, for which `begin` makes it a client. Without `begin` there is no reserve.
   */
  admit(connection: Accepted, begin: (() => Session) | null): boolean {
    const { fd, remoteHost } = connection
    const refusal = this.refusal(fd, remoteHost)
    if (refusal === null) return true
    if (begin === null || this.protects(remoteHost)) this.refuse(connection, refusal)
    else this.reserve.screen(connection, begin)
    return false
  }

  private refuse(connection: Accepted, error: Uint8Array): void {
    this.parts.stats.rejectedConnections++
    connection.refuse(error)
  }

  /** `unixPath` is the path of its unix socket, or null for TCP; `now` is wall-clock ms. */
  addClient(connection: Accepted, unixPath: string | null, now: number): Client {
    const { store, clients, users, stats } = this.parts
    const addr = unixPath === null ? connection.addr : `${unixPath}:0`
    const laddr = unixPath === null ? connection.laddr : `${unixPath}:0`
    const client = clients.add(connection, addr, laddr, unixPath !== null, now)
    client.fd = connection.fd
    client.parser.maxBulk = store.number('proto-max-bulk-len')
    logOut(client, users)
    logInByCertificate(client, users, connection.certificateNames(store.text('tls-auth-clients-user')), now)
    const keepaliveS = store.number('tcp-keepalive')
    if (unixPath === null && keepaliveS > 0) connection.keepAlive(keepaliveS * 1000)
    stats.connections++
    return client
  }
}
