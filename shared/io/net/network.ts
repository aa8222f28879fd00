/** Outgoing connections on real sockets, with TLS where the configuration asks for it. */
import type { DialEvents } from '../../ports/dial.ts'
import type { DescriptorLimit, Destination, Network } from '../../ports/network.ts'
import type { Transport } from '../../ports/transport.ts'
import type { Tls } from '../tls/tls.ts'
import { Dialled } from './dialled.ts'

export class SystemNetwork implements Network {
  readonly descriptors: DescriptorLimit
  private readonly tls: Pick<Tls, 'peers'>
  private readonly dialled = new Set<Dialled>()

  constructor(tls: Pick<Tls, 'peers'>, descriptors: DescriptorLimit) {
    this.descriptors = descriptors
    this.tls = tls
  }

  dial({ tls, isForeign, ...to }: Destination, events: DialEvents): Transport {
    const connection = new Dialled(to, this.tls.peers(tls, isForeign), events)
    this.dialled.add(connection)
    connection.socket.once('close', () => this.dialled.delete(connection))
    return connection
  }

  close(): void {
    for (const { socket } of this.dialled) socket.removeAllListeners('close').destroy()
    this.dialled.clear()
  }
}
