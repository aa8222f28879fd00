/**
 * `primary-port`: a port that leads to the primary, whichever server accepts the connection. Redis has none.
 *
 * A load balancer follows a failover late: kube-proxy changes its rules at most once a second. Until then it
 * sends clients to the old primary, where they would get READONLY errors. So a primary serves this port like
 * its ordinary one, and a replica relays the bytes to its primary without reading them, TLS included. It ends
 * a relayed connection after some seconds; the client reconnects, by then directly to the primary.
 */
import type { Server as NetServer, Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { dial } from '../../shared/io/dial.ts'
import type { Replication } from '../replication/replication.ts'

/** By then a load balancer has followed a failover. */
const FOLLOWED_MS = 3000
/** How long the replies to relayed requests may take after the last request. */
const DRAIN_MS = 500

export class PrimaryPort {
  private readonly replication: Replication
  private readonly admits: (socket: Socket) => boolean
  /** For each relayed connection, the function that ends it. */
  private readonly relayed: Set<() => void>
  private wasPrimary: boolean
  /** Resolves when load balancers have had the time to follow this server's last demotion. */
  private followed: Promise<void>

  /** @param admits whether this server would accept the connection itself; no other is relayed */
  constructor(replication: Replication, admits: (socket: Socket) => boolean) {
    this.replication = replication
    this.admits = admits
    this.relayed = new Set()
    this.wasPrimary = replication.server.store.list('replicaof').length === 0
    this.followed = Promise.resolve()
    if (this.port > 0) replication.onRole.push(() => this.roleChanged())
  }

  /** 0 for none. */
  get port(): number {
    return this.replication.server.store.number('primary-port')
  }

  /** During FAILOVER the other server is not the primary yet, so clients wait here. */
  private get relays(): boolean {
    return this.replication.isReplica() && !this.replication.failover.running
  }

  /** Takes the connections of a listening socket that must be relayed, before any handshake of TLS. */
  intercept(listener: NetServer): void {
    const [serve] = listener.listeners('connection') as [(socket: Socket) => void]
    listener.off('connection', serve).on('connection', socket => {
      if (this.relays && this.admits(socket)) this.relay(socket)
      else serve.call(listener, socket)
    })
  }

  /** Resolves when the process can end without leaving a load balancer's clients unserved. */
  async drain(): Promise<void> {
    await this.followed
    if (this.relayed.size === 0) return
    for (const end of this.relayed) end()
    await sleep(DRAIN_MS)
  }

  private relay(client: Socket): void {
    const { link, server } = this.replication
    const to = { host: link.host, port: link.port, source: server.store.path('bind-source-addr') }
    const primary = dial(to, null, () => {})
    // Stops the requests first: the client gets the replies to those that ran, and repeats only the others.
    const end = () => {
      client.unpipe(primary).resume()
      primary.end()
      setTimeout(() => client.destroy(), DRAIN_MS).unref()
    }
    const timer = setTimeout(end, FOLLOWED_MS).unref()
    this.relayed.add(end)
    for (const socket of [client, primary]) socket.setNoDelay(true).on('error', () => client.destroy())
    client.on('close', () => {
      clearTimeout(timer)
      this.relayed.delete(end)
      primary.destroy()
    })
    client.pipe(primary).pipe(client)
  }

  private roleChanged(): void {
    const primary = !this.replication.isReplica()
    if (this.wasPrimary && !primary) this.followed = sleep(FOLLOWED_MS).then(() => this.closeOwnClients())
    this.wasPrimary = primary
  }

  /** A sentinel closes the clients of a primary that it demotes, but REPLICAOF and FAILOVER do not. */
  private closeOwnClients(): void {
    const { server } = this.replication
    if (!this.relays) return
    const ending = `:${this.port}`
    for (const client of server.clients.byId.values()) {
      if (client.laddr.endsWith(ending)) server.close(client, true)
    }
  }
}
