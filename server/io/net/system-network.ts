/** The server's network: real sockets, with TLS where the configuration asks for it. */
import type { ConfigStore } from '../../../shared/config/store.ts'
import { tlsDirectives } from '../../../shared/config/tls.ts'
import type { Descriptors } from '../../../shared/io/descriptors.ts'
import { Dialled } from '../../../shared/io/dialled.ts'
import type { Tls } from '../../../shared/io/tls.ts'
import type { DialEvents } from '../../../shared/ports/dial.ts'
import type { Destination } from '../../../shared/ports/network.ts'
import type { Transport } from '../../../shared/ports/transport.ts'
import type { Listeners, ServerNetwork } from '../../node/ports.ts'
import type { Sessions } from '../../node/sessions.ts'
import type { Replication } from '../../replication/replication.ts'
import { SystemListeners } from './listeners.ts'

export class SystemNetwork implements ServerNetwork {
  readonly descriptors: Descriptors
  private readonly tls: Tls
  private readonly dialled = new Set<Dialled>()
  private listening: Listeners | null = null

  constructor(store: ConfigStore, tls: Tls, descriptors: Descriptors) {
    this.descriptors = descriptors
    this.tls = tls
    const names = tlsDirectives.map(({ name }) => name)
    store.onPrepare(names, changed => tls.prepare(changed))
  }

  listeners(sessions: Sessions, replication: Replication): Listeners {
    this.listening = new SystemListeners(this.tls, sessions, replication)
    return this.listening
  }

  dial({ tls, ...to }: Destination, events: DialEvents): Transport {
    const connection = new Dialled(to, this.tls.peers(tls), events)
    this.dialled.add(connection)
    connection.socket.once('close', () => this.dialled.delete(connection))
    return connection
  }

  close(): void {
    this.listening?.close()
    for (const { socket } of this.dialled) socket.removeAllListeners('close').destroy()
    this.dialled.clear()
  }
}
