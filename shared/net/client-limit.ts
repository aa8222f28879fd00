/**
 * `maxclients`. It counts the clients, and the connections that are not clients yet: those in a TLS
 * handshake, and those that wait for the start of the server.
 */
import type { Clients } from '../client/clients.ts'
import type { ConfigStore } from '../config/store.ts'
import type { DescriptorLimit } from '../ports/network.ts'

export class ClientLimit {
  readonly descriptors: DescriptorLimit
  /** Counts a connection that the limit has turned away. */
  readonly onRejected: () => void
  /** The number of further connections that count: those that `primary-port` relays. */
  others: () => number
  private readonly store: ConfigStore
  private readonly clients: Clients
  private readonly reserved: Set<() => void>

  constructor(store: ConfigStore, clients: Clients, descriptors: DescriptorLimit, onRejected: () => void) {
    this.descriptors = descriptors
    this.onRejected = onRejected
    this.others = () => 0
    this.store = store
    this.clients = clients
    this.reserved = new Set()
  }

  /** Whether there is no place for the connection that was just accepted with this descriptor. */
  reached(fd: number): boolean {
    const taken = this.clients.byId.size + this.reserved.size + this.others()
    return taken >= this.store.number('maxclients') || this.descriptors.scarce(fd)
  }

  /** Takes a place until the returned function is first called. */
  reserve(): () => void {
    const release = (): void => void this.reserved.delete(release)
    this.reserved.add(release)
    return release
  }
}
