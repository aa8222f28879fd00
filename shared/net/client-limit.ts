/**
 * `maxclients`. It counts the clients, and the connections that are not clients yet: those in a TLS
 * handshake, and those that wait for the start of the server.
 */
import type { ConfigStore } from '../config/store.ts'
import type { DescriptorLimit } from '../ports/network.ts'
import { Lobby } from './lobby.ts'

interface Clients {
  readonly byId: { readonly size: number }
}

export class ClientLimit {
  /** For the connections that have no place. */
  readonly lobby: Lobby
  /** Counts a connection that the limit has turned away. */
  readonly onRejected: () => void
  /** The number of places. */
  most: () => number
  /** The number of further connections that count: those that `primary-port` relays. */
  others: () => number
  /** The number of clients that do not count: they have places of the lobby or the reserve. */
  beyond = 0
  private readonly descriptors: DescriptorLimit
  private readonly clients: Clients
  private readonly reserved: Set<() => void>

  constructor(store: ConfigStore, clients: Clients, descriptors: DescriptorLimit, onRejected: () => void) {
    this.descriptors = descriptors
    this.lobby = new Lobby(descriptors)
    this.onRejected = onRejected
    this.others = () => 0
    this.most = () => store.number('maxclients')
    this.clients = clients
    this.reserved = new Set()
  }

  get taken(): number {
    return this.clients.byId.size - this.beyond + this.reserved.size + this.others()
  }

  get free(): number {
    return this.most() - this.taken
  }

  /** Whether all places of `maxclients` are taken. */
  get isFull(): boolean {
    return this.free <= 0
  }

  /** Whether there is no place for the connection that was just accepted with this descriptor. */
  reached(fd: number): boolean {
    const { descriptors } = this
    return this.isFull || descriptors.scarce(fd + descriptors.forPeers)
  }

  /** Takes a place until the returned function is first called. */
  reserve(): () => void {
    const release = (): void => void this.reserved.delete(release)
    this.reserved.add(release)
    return release
  }
}
