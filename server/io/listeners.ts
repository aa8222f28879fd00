/**
 * The sockets on which the server accepts connections: one per `bind` address for `port`, `tls-port` and
 * `primary-port`, and the unix socket. CONFIG SET moves them while the server runs: the new ones are opened
 * first, so a failure leaves the old ones as they were. Departs from Redis: CONFIG SET bind refuses host
 * names except localhost, because resolving them would block.
 */
import type { AddressInfo, Server as NetServer } from 'node:net'
import { isIP } from 'node:net'
import type { ConfigStore } from '../../shared/config/store.ts'
import { type BindAddress, mayMiss, readBindAddress } from '../../shared/io/bind-address.ts'
import { systemReason } from '../../shared/io/config-files.ts'
import type { Connection } from '../../shared/io/connection.ts'
import { listen, listenNow } from '../../shared/io/listener.ts'
import type { Tls } from '../../shared/io/tls.ts'
import type { Log } from '../../shared/ports/log.ts'
import type { PrimaryPort } from './primary-port.ts'

export class Listeners {
  private readonly store: ConfigStore
  private readonly log: Log
  private readonly tls: Tls
  readonly primaryPort: PrimaryPort
  private readonly accept: (connection: Connection, unixPath: string | null) => void
  private tcp: NetServer[]
  private unix: NetServer | null

  constructor(
    store: ConfigStore,
    log: Log,
    tls: Tls,
    primaryPort: PrimaryPort,
    accept: (connection: Connection, unixPath: string | null) => void,
  ) {
    this.store = store
    this.log = log
    this.tls = tls
    this.primaryPort = primaryPort
    this.accept = accept
    this.tcp = []
    this.unix = null
  }

  /** The ports, each with its protocol. */
  private doors(): { port: number; tls: Tls | null }[] {
    const doors = [
      { port: this.store.number('port'), tls: null },
      { port: this.store.number('tls-port'), tls: this.tls },
      // Relayed bytes arrive at the port that replication uses.
      { port: this.primaryPort.port, tls: this.store.bool('tls-replication') ? this.tls : null },
    ]
    return doors.filter(({ port }) => port > 0)
  }

  /** Opens all sockets at start. Returns null, or the reason to exit, which is not logged yet. */
  async open(): Promise<string | null> {
    const backlog = this.store.number('tcp-backlog')
    const accept = (connection: Connection) => this.accept(connection, null)
    const addresses = this.addresses()
    for (const { port, tls } of this.doors()) {
      const before = this.tcp.length
      const failure = `Failed listening on port ${port} (${tls === null ? 'tcp' : 'tls'}), aborting.`
      for (const address of addresses) {
        try {
          this.tcp.push(this.prepared(await listen({ host: address.host, port }, backlog, accept, tls)))
        } catch (error) {
          if (!mayMiss(address, port, error, this.log)) return failure
        }
      }
      // With `bind ""` there is only the unix socket.
      if (this.tcp.length === before && addresses.length > 0) return failure
    }
    const path = this.store.path('unixsocket')
    if (path !== '') {
      const mode = this.store.number('unixsocketperm')
      try {
        const at = { path, mode: mode === 0 ? null : mode }
        this.unix = await listen(at, backlog, connection => this.accept(connection, path))
      } catch (error) {
        return `Failed opening Unix socket: bind: ${systemReason(error)}`
      }
    }
    return this.tcp.length === 0 && this.unix === null ? 'Configured to not listen anywhere, exiting.' : null
  }

  /** Moves the TCP sockets to the configured ports and addresses; false when that fails. */
  move(): boolean {
    const opened: NetServer[] = []
    const old = this.tcp
    // An address in both sets cannot be opened twice, so the old sockets are closed first and reopened on
    // failure.
    for (const server of old) server.close()
    for (const { port, tls } of this.doors()) {
      for (const address of this.addresses()) {
        try {
          opened.push(this.prepared(this.openNow(address, port, tls)))
        } catch (error) {
          if (mayMiss(address, port, error, this.log)) continue
          for (const server of opened) server.close()
          this.tcp = []
          return false
        }
      }
    }
    this.tcp = opened
    return true
  }

  /** Opens all sockets again after `close`, when a shutdown was cancelled. */
  async reopen(): Promise<void> {
    if (this.tcp.length > 0 || this.unix !== null) return
    const reason = await this.open()
    if (reason !== null) this.log.warning(reason)
  }

  /** Stops accepting connections; existing ones stay open. */
  close(): void {
    for (const server of this.tcp) server.close()
    this.tcp = []
    this.unix?.close()
    this.unix = null
  }

  /** Like `close`, but `primary-port` stays open until load balancers have followed a failover. */
  async closeAfterRelaying(): Promise<void> {
    const relaying = this.tcp.filter(server => this.isPrimaryPort(server))
    this.tcp = this.tcp.filter(server => !relaying.includes(server))
    this.close()
    await this.primaryPort.drain()
    for (const server of relaying) server.close()
  }

  private isPrimaryPort(server: NetServer): boolean {
    return (server.address() as AddressInfo | null)?.port === this.primaryPort.port
  }

  private prepared(server: NetServer): NetServer {
    if (this.isPrimaryPort(server)) this.primaryPort.intercept(server)
    return server
  }

  private openNow(address: BindAddress, port: number, tls: Tls | null): NetServer {
    const host = address.host === 'localhost' ? '127.0.0.1' : address.host
    if (isIP(host) === 0) throw new Error('a host name cannot be resolved while the server runs')
    const backlog = this.store.number('tcp-backlog')
    return listenNow(host, port, backlog, connection => this.accept(connection, null), tls)
  }

  private addresses(): BindAddress[] {
    return this.store.list('bind').filter(Boolean).map(readBindAddress)
  }
}
