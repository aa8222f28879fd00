/** The server's network: real sockets, and the listeners of its configuration. */
import type { ConfigStore } from '../../../shared/config/store.ts'
import { tlsDirectives } from '../../../shared/config/tls.ts'
import type { Descriptors } from '../../../shared/io/net/descriptors.ts'
import { SystemNetwork } from '../../../shared/io/net/network.ts'
import type { Tls } from '../../../shared/io/tls/tls.ts'
import type { BusPort, Listeners, ServerNetwork } from '../../node/ports.ts'
import type { Sessions } from '../../node/sessions.ts'
import type { Replication } from '../../replication/replication.ts'
import { SystemListeners } from './listeners.ts'

export class SystemServerNetwork extends SystemNetwork implements ServerNetwork {
  private readonly certificates: Tls
  private listening: SystemListeners | null = null

  constructor(store: ConfigStore, tls: Tls, descriptors: Descriptors) {
    super(tls, descriptors)
    this.certificates = tls
    const names = tlsDirectives.map(({ name }) => name)
    store.onPrepare(names, changed => tls.prepare(changed))
  }

  listeners(sessions: Sessions, replication: Replication, bus: BusPort | null): Listeners {
    this.listening = new SystemListeners(this.certificates, sessions, replication, bus)
    return this.listening
  }

  /** Blocks until everything that was sent has been offered to the system: the process is about to end. */
  finish(): void {
    this.listening?.threads?.finish()
  }

  override close(): void {
    this.listening?.close()
    void this.listening?.threads?.resize(0)
    super.close()
  }
}
