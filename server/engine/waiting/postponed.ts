/**
 * Requests that may not run yet, because of CLIENT PAUSE or because they write a key that MIGRATE is moving.
 * The client's further requests stay unread meanwhile.
 */
import { type Client, clientState } from '../../../shared/client/client.ts'
import type { Args } from '../../../shared/resp/args.ts'
import type { Server } from '../server.ts'
import type { Waiting } from './waiting.ts'

export class Postponed {
  private readonly server: Server
  private readonly waiting: Waiting
  /** Runs a request, which may be postponed again, and then the requests after it. */
  private readonly retry: (client: Client, args: Args) => void
  private readonly requests: Map<Client, Args>

  constructor(server: Server, waiting: Waiting, retry: (client: Client, args: Args) => void) {
    this.server = server
    this.waiting = waiting
    this.retry = retry
    this.requests = new Map()
  }

  add(client: Client, args: Args): void {
    client.set(clientState.postponed)
    this.requests.set(client, args.clone())
  }

  /** At the end of a turn: ends a pause whose time is up, then retries the requests. */
  work(): void {
    const { pauses } = this.server
    if (pauses.until > 0) this.watchPause()
    if (this.requests.size === 0 || pauses.until > 0) return
    for (const [client, args] of [...this.requests]) {
      this.requests.delete(client)
      if (client.has(clientState.closed | clientState.closeAfterReply)) continue
      client.clear(clientState.postponed)
      this.retry(client, args)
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
  }
}
