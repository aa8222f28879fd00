/**
 * Requests that may not run yet: because of CLIENT PAUSE, because they write a key that MIGRATE is moving, or
 * because a quorum is missing or behind. The client's further requests wait too. When they are many, its
 * socket is not read, so that the client slows down instead of reaching client-query-buffer-limit.
 */
import { type Client, clientState, pauseReason } from '../../../shared/client/client.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Server } from '../server.ts'
import type { Waiting } from './waiting.ts'

/** Up to so many bytes are read, because only reading shows that a client has given up and left. */
const INPUT_MAX = 16 << 20

export class Postponed {
  private readonly server: Server
  private readonly waiting: Waiting
  /** Runs a request, which may be postponed again, and then the requests after it. */
  private readonly retry: (client: Client, args: Args) => void
  private readonly requests = new Map<Client, Args>()
  /** The request that is being retried; it is a copy already. */
  private retried: Args | null = null
  /** The clients whose sockets are not read. */
  private readonly unread = new Set<Client>()

  constructor(server: Server, waiting: Waiting, retry: (client: Client, args: Args) => void) {
    this.server = server
    this.waiting = waiting
    this.retry = retry
  }

  /** `throttles`: the client sends faster than it can be served, and its socket is not read meanwhile. */
  add(client: Client, args: Args, throttles: boolean): void {
    client.set(clientState.postponed)
    this.requests.set(client, args === this.retried ? args : args.clone())
    if (throttles) this.stopReading(client)
  }

  /** More bytes wait behind the request of that client. */
  grown(client: Client): void {
    const { budget, input } = this.server.buffers
    if (client.parser.heldBytes() > INPUT_MAX || (budget > 0 && input > budget / 2)) this.stopReading(client)
  }

  /** Until the end of a turn at which the client has no postponed request. */
  stopReading(client: Client): void {
    if (this.unread.has(client)) return
    this.unread.add(client)
    client.pause(pauseReason.postponed, true)
  }

  /** At the end of a turn: ends a pause whose time is up, then retries the requests. */
  work(): void {
    const { pauses } = this.server
    if (pauses.until > 0) this.watchPause()
    if (this.requests.size > 0 && pauses.until === 0) this.retryAll()
    if (this.unread.size > 0) this.readOn()
  }

  private retryAll(): void {
    for (const [client, args] of [...this.requests]) {
      this.requests.delete(client)
      if (client.has(clientState.closed | clientState.closeAfterReply)) continue
      client.clear(clientState.postponed)
      this.retried = args
      this.retry(client, args)
      this.retried = null
    }
  }

  private readOn(): void {
    for (const client of this.unread) {
      if (this.requests.has(client)) continue
      this.unread.delete(client)
      client.pause(pauseReason.postponed, false)
    }
  }

  /** Ends the pause if its time is up, else asks for a turn at that time. */
  private watchPause(): void {
    const { pauses } = this.server
    pauses.check()
    if (pauses.until > 0) this.waiting.wakeIn(pauses.leftMs)
  }

  /** Forgets a closed connection. */
  disconnected(client: Client): void {
    this.requests.delete(client)
    this.unread.delete(client)
  }
}
