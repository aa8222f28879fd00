/**
 * maxmemory-clients: when all connections together hold more bytes than that, the largest are closed. A
 * connection is weighed when it may have grown; without a limit none is weighed.
 */
import { type Client, clientState } from '../../../shared/client/client.ts'
import { clientMemory, describeClient } from '../../../shared/client/describe.ts'
import type { Server } from '../server.ts'

/** Never evicted: the link to the primary, replicas, and clients that said CLIENT NO-EVICT ON. */
const SPARED = clientState.master | clientState.replica | clientState.noEvict

export class ClientEviction {
  private readonly server: Server
  /** Size of each connection when it was last weighed, in bytes, and their sum. */
  private weights = new Map<Client, number>()
  private total = 0
  /** The configuration has changed, so the weights may be missing or the limit lower. */
  private stale = false

  constructor(server: Server) {
    this.server = server
    server.store.onCommit(() => {
      this.stale = true
    })
  }

  /** The client may hold more than before. */
  grown(client: Client): void {
    const limit = this.server.settings.maxmemoryClientsBytes
    if (this.stale) this.check()
    if (limit === 0 || client.has(SPARED) || client.has(clientState.closed)) return
    const bytes = clientMemory(client)
    this.total += bytes - (this.weights.get(client) ?? 0)
    this.weights.set(client, bytes)
    if (this.total > limit) this.evict(limit)
  }

  /** The connection is gone. */
  forget(client: Client): void {
    this.total -= this.weights.get(client) ?? 0
    this.weights.delete(client)
  }

  /** Checks all connections: the limit may have changed. */
  check(): void {
    const limit = this.server.settings.maxmemoryClientsBytes
    this.stale = false
    if (limit > 0) this.evict(limit)
  }

  /** Weighs all connections again, since some have shrunk, and closes the largest until the rest fits. */
  private evict(limit: number): void {
    const { clients, stats, logger } = this.server
    this.weights = new Map()
    this.total = 0
    for (const client of clients.byId.values()) {
      if (client.has(SPARED) || client.has(clientState.closed)) continue
      const bytes = clientMemory(client)
      this.weights.set(client, bytes)
      this.total += bytes
    }
    if (this.total <= limit) return
    const largest = [...this.weights].sort((a, b) => b[1] - a[1])
    for (const [client, bytes] of largest) {
      if (this.total <= limit) break
      logger.notice(`Evicting client: ${describeClient(client, this.server.keyspace.state.now, 0)}`)
      stats.evictedClients++
      this.server.close(client, true)
      this.weights.delete(client)
      this.total -= bytes
    }
  }
}
