/*
 * The proxy's listening sockets, which the supervisor holds so that no connection is refused between two
 * processes. It only binds them: each proxy listens, and meanwhile the system queues the connections.
 */

import { BoundSocket } from 'node:net'
import { readBindAddress } from '../../shared/io/net/bind-address.ts'
import { Access } from '../core/local/access.ts'
import type { Program } from '../core/local/layout.ts'

export class HeldSockets {
  private readonly sockets = new Map<string, BoundSocket>()

  /**
   * The descriptors for what the proxy's file names now. What cannot be bound here, such as a host name, is
   * left to the proxy, which also reports the errors.
   */
  descriptorsFor(proxy: Program): number[] {
    const access = new Access(proxy)
    const addresses = access.lines.findLast(([name]) => name === 'bind')?.slice(1) ?? []
    const ports = ['port', 'tls-port'].map(name => Number(access.value(name))).filter(port => port > 0)
    const places = addresses.map(readBindAddress).flatMap(({ host }) => ports.map(port => ({ host, port })))
    const wanted = new Map(places.map(place => [`${place.host} ${place.port}`, place]))
    this.close(key => !wanted.has(key))
    for (const [key, { host, port }] of wanted) {
      try {
        this.sockets.getOrInsertComputed(key, () => new BoundSocket({ host, port, ipv6Only: host === '::' }))
      } catch {}
    }
    return [...this.sockets.values()].map(socket => socket.fd())
  }

  close(which = (_key: string): boolean => true): void {
    for (const [key, socket] of this.sockets) if (which(key) && this.sockets.delete(key)) socket.close()
  }
}
