/**
 * The memory of connections: requests that have not run, and unsent replies. A connection is weighed when its
 * backlog may have grown. Nothing reports that the kernel has taken a backlog, so the few connections that
 * have one are weighed again before keys are evicted, or requests have to wait, because of them.
 *
 * A buffer of messages counts by its contents, not its size. Otherwise the messages about evicted keys would
 * enlarge it, and that would evict more keys.
 */
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { Clients } from '../../../shared/client/clients.ts'
import { REFERENCE_BYTES } from '../../../shared/client/shares.ts'

/** Under a budget, a reply in pieces counts as at least this much, also before its first piece. */
const REPLYING_BYTES = 256 * 1024

/** What a connection held when it was last weighed. */
export class Backlog {
  input = 0
  /** Its output: what is stored for it alone, and what lies in shares. */
  own = 0
  shared = 0
  /** Its output waits for the peer. */
  isSlow = false
  /** Kept by `SlowClients`: a number that changes when bytes move, for how long it has not, and its size. */
  mark = -1
  stalledMs = 0
  sizeBefore = 0
}

export class ClientBuffers {
  /** `client-buffer-budget` in bytes; 0 if connections count towards maxmemory. Set by `Budget`. */
  budget = 0
  /** Whether so much output waits that each request is checked. Set by `Budget`. */
  isTight = false
  /** Called when `isTight` has changed; set by the gates. */
  onTight: () => void = () => {}
  /** The part of `total` that waits for slow replicas, as of the last `weighAll` or `refresh`. */
  replicas = 0
  /** Those of the other connections that have one. */
  readonly backlogs: Map<Client, Backlog> = new Map()
  /** Their sums. */
  input = 0
  own = 0
  shared = 0
  /** The most output of a slow one, as of the last `recount`. */
  slowest = 0
  /** The replies that connections of proxies keep until they are acknowledged or logged (spool.ts). */
  spooled = 0
  private slowOwn = 0
  private slowShared = 0
  private readonly clients: Clients
  /** Empty buffers that are kept for the next long request, as of the last `weighAll`. */
  private spare = 0
  /** Wall-clock ms. */
  private recountedAt = 0

  constructor(clients: Clients) {
    this.clients = clients
  }

  /** Bytes that all connections hold. */
  get total(): number {
    return this.input + this.output + this.spare + this.replicas
  }

  get output(): number {
    return this.own + this.clients.shares.bytes
  }

  /** The part of the output that is about to leave, as far as its readers are concerned. */
  get flowing(): number {
    const { clients, own, shared, slowOwn, slowShared } = this
    return own - slowOwn + (clients.shares.bytes * (shared - slowShared)) / (shared || 1)
  }

  /** The client's backlog may have changed, or it is closed. */
  weigh(client: Client): void {
    const { parser, shares, transport } = client
    let backlog = this.backlogs.get(client)
    if (backlog !== undefined) this.count(backlog, -1)
    const counts = !client.has(clientState.closed | clientState.replica)
    const pending = counts ? transport.pending() : 0
    const isOpen = counts && !client.has(clientState.closeAfterReply)
    const shared = shares?.after(client.bytesOut - pending, isOpen) ?? 0
    let input = parser.heldBytes()
    let own = client.outLength + pending - shared + REFERENCE_BYTES * (shares?.references.length ?? 0)
    if (this.budget > 0) {
      input += parser.queued + (client.link?.heldBytes ?? 0)
      if (client.has(clientState.replying)) own = Math.max(own, REPLYING_BYTES)
    }
    if (!counts || input + own === 0) return void this.backlogs.delete(client)
    if (backlog === undefined) this.backlogs.set(client, (backlog = new Backlog()))
    backlog.input = input
    backlog.own = own
    backlog.shared = shared
    backlog.isSlow = this.isTight && (backlog.stalledMs > 0 || transport.isBlocked === true)
    this.count(backlog, 1)
  }

  private count({ input, isSlow, own, shared }: Backlog, sign: number): void {
    this.input += sign * input
    this.own += sign * own
    this.shared += sign * shared
    if (!isSlow) return
    this.slowOwn += sign * own
    this.slowShared += sign * shared
  }

  /** Weighs the connections that had a backlog, at most once per millisecond. Returns whether it has. */
  recount(now: number): boolean {
    if (now === this.recountedAt) return false
    this.recountedAt = now
    this.slowest = 0
    for (const client of this.backlogs.keys()) this.weigh(client)
    for (const { isSlow, own, shared } of this.backlogs.values())
      if (isSlow) this.slowest = Math.max(this.slowest, own + Math.min(shared, this.clients.shares.bytes))
    return true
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
      if (!client.has(clientState.closed)) this.replicas += client.parser.heldBytes() + client.outputBytes()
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
