/**
 * Which connections are allowed (maxclients, protected mode), and how one becomes a client: the same for
 * servers and sentinels.
 */
import { logInByCertificate, logOut } from '../acl/log-in.ts'
import type { Users } from '../acl/users.ts'
import type { Client } from '../client/client.ts'
import type { Clients } from '../client/clients.ts'
import type { ConfigStore } from '../config/store.ts'
import type { Accepted, DescriptorLimit } from '../ports/network.ts'
import { ClientLimit } from './client-limit.ts'

const FULL = Buffer.from('-ERR max number of clients reached\r\n')

interface Parts {
  readonly store: ConfigStore
  readonly clients: Clients
  readonly users: Users
  readonly stats: { connections: number; rejectedConnections: number }
  readonly descriptors: DescriptorLimit
  /** The error for a connection that protected mode keeps out. */
  readonly denied: Uint8Array
}

export class AcceptPolicy {
  readonly limit: ClientLimit
  private readonly parts: Parts

  constructor(parts: Parts) {
    const { store, clients, descriptors, stats } = parts
    this.parts = parts
    this.limit = new ClientLimit(store, clients, descriptors, () => stats.rejectedConnections++)
  }

  /** The error for a connection that is not allowed, or null. See `Accepted` for the arguments. */
  refusal(fd: number, remoteHost: string | undefined): Uint8Array | null {
    const { store, users, denied } = this.parts
    if (this.limit.reached(fd)) return FULL
    if (!store.bool('protected-mode') || !users.default.noPassword) return null
    return remoteHost === undefined || remoteHost === '127.0.0.1' || remoteHost === '::1' ? null : denied
  }

  /** Whether the connection is allowed; otherwise it gets its error and is closed. */
  admit(connection: Accepted): boolean {
    const refusal = this.refusal(connection.fd, connection.remoteHost)
    if (refusal === null) return true
    this.parts.stats.rejectedConnections++
    connection.refuse(refusal)
    return false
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
