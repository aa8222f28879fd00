/**
 * The memory of connections that counts towards maxmemory: incomplete requests and unsent replies. A
 * connection is weighed when its backlog may have grown. Nothing reports that the kernel has taken a backlog,
 * so the few connections that have one are weighed again before keys are evicted to make room for them.
 *
 * A buffer of messages counts by its contents, not its size. Otherwise the messages about evicted keys would
 * enlarge it, and that would evict more keys.
 */
import { type Client, clientState } from '../../shared/client/client.ts'
import type { Clients } from '../../shared/client/clients.ts'

export class ClientBuffers {
  /** The part of `total` that waits for slow replicas, as of the last `weighAll` or `refresh`. */
  replicas: number
  private readonly clients: Clients
  /** The other connections that have a backlog, with its size when they were last weighed; and the sum. */
  private readonly backlogs: Map<Client, number>
  private backlogBytes: number
  /** Empty buffers that are kept for the next long request, as of the last `weighAll`. */
  private spare: number
  /** Wall-clock ms. */
  private recountedAt: number

  constructor(clients: Clients) {
    this.replicas = 0
    this.clients = clients
    this.backlogs = new Map()
    this.backlogBytes = 0
    this.spare = 0
    this.recountedAt = 0
  }

  /** Bytes that all connections hold. */
  get total(): number {
    return this.backlogBytes + this.spare + this.replicas
  }

  /** The client's backlog may have changed, or it is closed. */
  weigh(client: Client): void {
    const bytes = client.has(clientState.closed | clientState.replica) ? 0 : backlogOf(client)
    this.backlogBytes += bytes - (this.backlogs.get(client) ?? 0)
    if (bytes > 0) this.backlogs.set(client, bytes)
    else this.backlogs.delete(client)
  }

  /** Weighs the connections that had a backlog, at most once per millisecond. */
  recount(now: number): void {
    if (this.backlogs.size === 0 || now === this.recountedAt) return
    this.recountedAt = now
    for (const client of this.backlogs.keys()) this.weigh(client)
  }

  /** The connections that may have a backlog. */
  holders(): Iterable<Client> {
    const { byId, tally, areMany } = this.clients
    return areMany ? [...this.backlogs.keys(), ...tally.replicas] : byId.values()
  }

  /** For a report. Among many connections, only the timer looks for empty buffers. */
  refresh(): void {
    if (!this.clients.areMany) return this.weighAll()
    for (const client of this.backlogs.keys()) this.weigh(client)
    this.weighReplicas()
  }

  private weighReplicas(): void {
    this.replicas = 0
    for (const client of this.clients.tally.replicas) {
      if (!client.has(clientState.closed)) this.replicas += backlogOf(client)
    }
  }

  /** Weighs every connection, and frees the buffers of messages that are empty. */
  weighAll(): void {
    this.weighReplicas()
    this.spare = 0
    for (const client of this.clients.byId.values()) {
      client.shrink()
      this.weigh(client)
      if (client.has(clientState.closed)) continue
      if (client.parser.heldBytes() === 0) this.spare += client.parser.heldCapacity()
    }
  }
}

function backlogOf(client: Client): number {
  return client.parser.heldBytes() + client.outputBytes()
}
