/** The server's listening sockets, with what `primary-port`, `io-threads` and a shutdown need of them. */

import { ListeningSockets } from '../../../shared/io/net/listening-sockets.ts'
import { descriptorOf } from '../../../shared/io/net/socket-handle.ts'
import { Handshakes } from '../../../shared/io/tls/handshakes.ts'
import type { Tls } from '../../../shared/io/tls/tls.ts'
import type { ThreadFigures } from '../../engine/stats.ts'
import type { BusPort, Listeners } from '../../node/ports.ts'
import type { Sessions } from '../../node/sessions.ts'
import type { Replication } from '../../replication/replication.ts'
import { PrimaryPort } from './primary-port.ts'
import type { IoThreads } from './threads/io-threads.ts'

export class SystemListeners implements Listeners {
  /** Null until `io-threads` first asks for some. */
  threads: IoThreads | null = null
  private readonly parts: ConstructorParameters<typeof IoThreads>[0]
  private readonly primaryPort: PrimaryPort
  private readonly sockets: ListeningSockets
  private started = false

  constructor(tls: Tls, sessions: Sessions, replication: Replication, bus: BusPort | null) {
    const { store, logger } = replication.server
    const { policy } = sessions
    const primaryPort = new PrimaryPort(
      replication,
      socket => policy.refusal(descriptorOf(socket), socket.remoteAddress) === null,
    )
    policy.limit.others = () => primaryPort.relayed
    this.primaryPort = primaryPort
    const handshakes = new Handshakes(store, logger, tls, policy.limit)
    this.parts = { server: replication.server, sessions, handshakes, tls }
    this.sockets = new ListeningSockets({
      store,
      log: logger,
      handshakes,
      divert: (socket, unixPath, secure) => this.threads?.take(socket, unixPath, secure) ?? false,
      accept: (connection, unixPath) => sessions.accept(connection, unixPath),
      bus,
      onListening: (server, port) => void (port === primaryPort.port && primaryPort.intercept(server)),
    })
    store.onPrepare(['port', 'tls-port', 'bind'], changed => this.sockets.prepare(changed))
    store.onChange('io-threads', () => void this.resizeThreads())
  }

  ioThreads(): readonly ThreadFigures[] {
    return this.threads?.figures() ?? []
  }

  private async resizeThreads(): Promise<void> {
    const { store, logger } = this.parts.server
    try {
      if (this.threads === null && store.number('io-threads') > 1) {
        const { IoThreads } = await import('./threads/io-threads.ts')
        this.threads ??= new IoThreads(this.parts)
      }
    } catch (error) {
      logger.warning(`The main thread serves all clients: io-threads failed (${(error as Error).message})`)
    }
    await this.threads?.resize(store.number('io-threads') - 1)
  }

  open(done: (failure: string | null) => void): void {
    // Only at the start: a shutdown that is cancelled must listen again before another can begin.
    const opening = this.started ? this.sockets.open() : this.resizeThreads().then(() => this.sockets.open())
    this.started = true
    void opening.then(done)
  }

  get isClosed(): boolean {
    return this.sockets.isClosed
  }

  close(): void {
    this.sockets.close()
  }

  drainRelays(done: () => void): void {
    void this.primaryPort.drain().then(done)
  }

  closeAfterRelaying(done: () => void): void {
    this.sockets.close(this.primaryPort.port)
    this.drainRelays(() => {
      if (this.isClosed) this.close()
      done()
    })
  }
}
