/**
 * The sockets on which a process accepts clients: one per `bind` address for each port, and the unix socket.
 *
 * A socket is only an address and a port; whether it speaks TLS is decided for each connection. So CONFIG SET
 * opens just the sockets that are missing, and closes the ones that are left over when the whole command has
 * succeeded. Departs from Redis, which closes and reopens them all: CONFIG SET bind refuses host names except
 * localhost and those that were resolved at start, because a lookup would block.
 */
import { type AddressInfo, isIP, type Server, type Socket, SocketAddress } from 'node:net'
import type { Objection, Prepared } from '../../config/change.ts'
import type { ConfigStore } from '../../config/store.ts'
import type { Log } from '../../ports/log.ts'
import { systemReason } from '../disk/config-files.ts'
import type { Handshakes } from '../tls/handshakes.ts'
import { type BindAddress, formatAddress, mayMiss, readBindAddress } from './bind-address.ts'
import { Connection } from './connection.ts'
import { adopt, listen, listenNow } from './listener.ts'

interface Parts {
  readonly store: ConfigStore
  readonly log: Log
  readonly handshakes: Handshakes
  /** `unixPath` is the path of the unix socket, or null for TCP. */
  accept(connection: Connection, unixPath: string | null): void
  /** May take a client's socket before anything else is done with it; returns whether it has. */
  divert?(socket: Socket, unixPath: string | null, secure: boolean): boolean
  /** A further port, for the nodes of a cluster. */
  readonly bus?: { readonly port: number; accept(connection: Connection): void } | null
  /** The descriptors of sockets that a supervisor holds. Each must be one that the directives ask for. */
  readonly inherited?: readonly number[]
  /** Called for each new TCP socket. It may take the socket over, and returns what closes it then. */
  onListening?(server: Server, port: number): Listening['server'] | undefined
}

/** An IP address and a port. */
interface Place {
  readonly ip: string
  readonly port: number
}

interface Listening extends Place {
  readonly server: { close(): void }
}

/** A socket that the configuration asks for. */
interface Wanted extends Place {
  readonly address: BindAddress
  /** The directive of its port. */
  readonly name: string
}

const PORT_NAMES = ['port', 'tls-port', 'primary-port', 'cluster-port']

export class ListeningSockets {
  private readonly parts: Parts
  /** The addresses of host names. */
  private readonly resolved: Map<string, string>
  private tcp: Listening[]
  private unix: Server | null
  private closed: boolean

  constructor(parts: Parts) {
    this.parts = parts
    this.resolved = new Map()
    this.tcp = []
    this.unix = null
    this.closed = false
  }

  /** Opens the sockets, at start or after `close`. Returns null, or the reason to exit, not logged yet. */
  async open(): Promise<string | null> {
    const { store, log } = this.parts
    const backlog = store.number('tcp-backlog')
    for (const fd of this.parts.inherited ?? []) {
      const problem = await this.inherit(fd, backlog)
      if (problem !== null) return problem
    }
    const kept = [...this.tcp]
    this.closed = false
    for (const { address, ip, port, name } of this.wanted()) {
      if (kept.some(each => samePlace(each, { ip, port }))) continue
      try {
        const host = this.resolved.get(address.host) ?? address.host
        const server = await listen({ host, port }, backlog, socket => this.accept(socket, port))
        const found = isIP(host) === 0 ? (server.address() as AddressInfo).address : host
        if (found !== address.host) this.resolved.set(address.host, found)
        this.add({ ip: found, port }, server)
      } catch (error) {
        if (!mayMiss(address, port, error, log)) return this.failure(name, port)
      }
    }
    // With `bind ""` nothing is wanted, and there is only the unix socket.
    const deaf = this.wanted().find(({ port }) => !this.tcp.some(each => each.port === port))
    if (deaf !== undefined) return this.failure(deaf.name, deaf.port)
    const path = store.path('unixsocket')
    if (path !== '' && this.unix === null) {
      try {
        const at = { path, mode: store.number('unixsocketperm') || null }
        this.unix = await listen(at, backlog, socket => {
          if (!this.parts.divert?.(socket, path, false)) this.parts.accept(new Connection(socket), path)
        })
      } catch (error) {
        return `Failed opening Unix socket: bind: ${systemReason(error)}`
      }
    }
    return this.tcp.length === 0 && this.unix === null ? 'Configured to not listen anywhere, exiting.' : null
  }

  private async inherit(fd: number, backlog: number): Promise<string | null> {
    let port = 0
    const server = await adopt(fd, backlog, socket => this.accept(socket, port)).catch(() => null)
    const own = server?.address() as AddressInfo | undefined
    const isOwn = (each: Place): boolean => each.port === own?.port && spelling(each.ip) === own.address
    const place = this.wanted().find(isOwn)
    if (place === undefined) {
      const what = own?.port ? formatAddress(own.address, own.port) : `descriptor ${fd}`
      return `The supervisor has passed on ${what}, which 'bind' and the ports do not name. Make them agree.`
    }
    port = place.port
    this.add({ ip: place.ip, port }, server!)
    return null
  }

  get isInherited(): boolean {
    return (this.parts.inherited?.length ?? 0) > 0
  }

  get isClosed(): boolean {
    return this.closed
  }

  /** Stops accepting connections, except on the port `spared`; existing ones stay open. */
  close(spared = 0): void {
    this.closed = true
    this.drop(this.tcp.filter(({ port }) => port !== spared))
    this.unix?.close()
    this.unix = null
  }

  /** Opens the sockets that are missing after a change of the directives `changed`. */
  prepare(changed: readonly string[]): Prepared | Objection {
    const before = [...this.tcp]
    const wanted = this.wanted()
    const surplus = before.filter(old => !wanted.some(each => samePlace(each, old)))
    const abandon = (): void => this.restore(before)
    // A wildcard cannot listen beside another address with its port. Such a socket must replace the old one,
    // which refuses clients for a moment; so that is done last, and after a trial on another port.
    const inTheWay = (place: Place): Listening[] => surplus.filter(old => overlap(old, place))
    const missing = wanted.filter((each, i) => {
      // An optional host name that could not be used at start.
      if (isIP(each.ip) === 0 && !changed.includes('bind')) return false
      const repeated = wanted.findIndex(other => samePlace(other, each)) < i
      return repeated || !before.some(old => samePlace(old, each))
    })
    const replacing = missing.filter(each => inTheWay(each).length > 0)
    const steps = [
      ...missing.map(each => ({ each, trial: replacing.includes(each) })),
      ...replacing.map(each => ({ each, trial: false })),
    ]
    for (const { each, trial } of steps) {
      try {
        if (!trial) this.drop(inTheWay(each))
        this.openNow(each, trial)
      } catch (error) {
        if (mayMiss(each.address, each.port, error, this.parts.log)) continue
        abandon()
        return objection(each.name, changed, error)
      }
    }
    // A shutdown is under way; if it is cancelled, `open` follows the new values.
    if (this.closed) abandon()
    return { commit: () => this.drop(surplus), abandon }
  }

  /** Goes back to these sockets, and opens those again that had to make way. */
  private restore(before: readonly Listening[]): void {
    this.drop(this.tcp.filter(each => !before.includes(each)))
    for (const place of before.filter(each => !this.tcp.includes(each))) {
      try {
        this.openNow(place, false)
      } catch (error) {
        mayMiss(readBindAddress(place.ip), place.port, error, this.parts.log)
      }
    }
  }

  /** @throws the system's error */
  private openNow({ ip, port }: Place, trial: boolean): void {
    if (isIP(ip) === 0) throw new Error('a host name cannot be resolved while the server runs')
    const backlog = this.parts.store.number('tcp-backlog')
    const server = listenNow(ip, trial ? 0 : port, backlog, socket => this.accept(socket, port))
    if (trial) server.close()
    else this.add({ ip, port }, server)
  }

  private add(place: Place, server: Server): void {
    this.tcp.push({ ...place, server: this.parts.onListening?.(server, place.port) ?? server })
  }

  private drop(sockets: readonly Listening[]): void {
    for (const { server } of sockets) server.close()
    this.tcp = this.tcp.filter(each => !sockets.includes(each))
  }

  private wanted(): Wanted[] {
    const { store } = this.parts
    const addresses = store.list('bind').filter(Boolean).map(readBindAddress)
    return PORT_NAMES.flatMap(name => {
      const port = name === 'cluster-port' ? (this.parts.bus?.port ?? 0) : store.number(name)
      // A sentinel accepts `primary-port` without reading it as a number.
      if (!(port > 0)) return []
      return addresses.map(address => {
        const { host } = address
        const ip = this.resolved.get(host) ?? (host === 'localhost' ? '127.0.0.1' : host)
        return { name, port, address, ip }
      })
    })
  }

  private accept(socket: Socket, port: number): void {
    const bus = this.parts.bus?.port === port ? this.parts.bus : null
    const isSecure = this.isSecure(port)
    const isDiverted = (): boolean => bus === null && this.parts.divert?.(socket, null, isSecure) === true
    const take = (ready: Connection): void =>
      bus === null ? this.parts.accept(ready, null) : bus.accept(ready)
    const serve = (ready: Socket): void => take(new Connection(ready))
    if (!isSecure) this.parts.handshakes.screen(socket, () => isDiverted() || serve(socket), take)
    else if (!isDiverted()) this.parts.handshakes.begin(socket, serve, bus !== null)
  }

  private isSecure(port: number): boolean {
    const { store } = this.parts
    if (port === this.parts.bus?.port) return store.bool('tls-cluster')
    // What `primary-port` relays arrives at the port that replication uses.
    if (port === store.number('primary-port')) return store.bool('tls-replication')
    return port === store.number('tls-port')
  }

  private failure(name: string, port: number): string {
    const secure = name !== 'port' && this.isSecure(port)
    return `Failed listening on port ${port} (${secure ? 'tls' : 'tcp'}), aborting.`
  }
}

function samePlace(a: Place, b: Place): boolean {
  return a.ip === b.ip && a.port === b.port
}

/** As the system writes it. */
function spelling(ip: string): string {
  return isIP(ip) === 6 ? new SocketAddress({ address: ip, family: 'ipv6' }).address : ip
}

/** Whether the system may refuse to have both. An IPv6 address can be written in several ways. */
function overlap(a: Place, b: Place): boolean {
  if (a.port !== b.port || isIP(a.ip) !== isIP(b.ip)) return false
  return isIP(a.ip) === 6 || a.ip === '0.0.0.0' || b.ip === '0.0.0.0'
}

/** Redis's error for a socket of the port `portName` that could not be opened. */
function objection(portName: string, changed: readonly string[], error: unknown): Objection {
  const { code } = error as NodeJS.ErrnoException
  const ofPort = changed.includes(portName) && (code === 'EADDRINUSE' || code === 'EACCES')
  if (!ofPort && changed.includes('bind'))
    return { name: 'bind', reason: 'Failed to bind to specified addresses.' }
  const name = changed.includes(portName) ? portName : changed[0]!
  return { name, reason: 'Unable to listen on this port. Check server logs.' }
}
