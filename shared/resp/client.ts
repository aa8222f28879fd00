/**
 * One connection to another server or sentinel: requests are pipelined, and each gets its reply (RESP2).
 *
 * The peer may be any program that listens on the port, so the owner states limits, and a peer that exceeds
 * one loses the connection. There are no timeouts and no second attempts: what silence means differs with
 * each protocol, and a client library that reconnects and repeats would hide it.
 */
import type { Dial } from '../ports/dial.ts'
import type { Transport } from '../ports/transport.ts'
import type { Reply } from './reply.ts'
import { type ReplyLimits, ReplyParser, ReplyProtocolError } from './reply-parser.ts'
import { BLANK_LINE, encodeRequest, type Words } from './request.ts'

export interface ClientLimits extends ReplyLimits {
  /** The most requests that may await their replies. */
  readonly requests: number
}

/** None follows `closed` or `destroy`, nor does a reply. */
interface ClientEvents {
  /** `laddr` is our end, as `ip:port`. */
  opened?(laddr: string): void
  /** A reply that no request awaits, such as a subscriber's message. Without this it is a protocol error. */
  pushed?(reply: Reply): void
  /** The system's reason, or the limit or rule that was broken; null when the peer just closed. */
  closed(reason: string | null): void
}

export class RespClient {
  private readonly limits: ClientLimits
  private readonly events: ClientEvents
  private readonly parser: ReplyParser
  private readonly connection: { destroy(): void }
  private readonly waiting: ((reply: Reply) => void)[] = []
  /** The requests that wait for the connection. */
  private readonly early: Uint8Array[] = []
  private transport: Transport | null = null
  private isClosed = false

  constructor(dial: Dial, host: string, port: number, limits: ClientLimits, events: ClientEvents) {
    this.limits = limits
    this.events = events
    this.parser = new ReplyParser(limits, reply => this.received(reply))
    this.connection = dial.connect(host, port, {
      opened: (transport, _, laddr) => this.opened(transport, laddr),
      data: (chunk, n) => this.read(chunk, n),
      closed: reason => this.closed(reason),
    })
  }

  get isOpen(): boolean {
    return this.transport !== null && !this.isClosed
  }

  /** The number of requests without a reply. The end of the connection does not lower it. */
  get pending(): number {
    return this.waiting.length
  }

  /** Bytes sent that the kernel has not accepted yet. */
  get unsentBytes(): number {
    return this.transport?.pending() ?? 0
  }

  /** Sends a request, at once or when the connection opens. An error is a reply like any other. */
  ask(words: Words, answered: (reply: Reply) => void): void {
    this.waiting.push(answered)
    this.send(encodeRequest(words))
  }

  /** Sends several in one write; `answered` is called for each, with its index. */
  askAll(requests: readonly Words[], answered: (reply: Reply, index: number) => void): void {
    for (const index of requests.keys()) this.waiting.push(reply => answered(reply, index))
    this.send(Buffer.concat(requests.map(encodeRequest)))
  }

  /** A host that has lost power has closed no connection, and says so only when it gets a byte. */
  nudge(): void {
    if (this.isOpen && this.unsentBytes === 0) this.send(BLANK_LINE)
  }

  /** Closes the connection without an event. */
  destroy(): void {
    this.isClosed = true
    this.connection.destroy()
  }

  private send(bytes: Uint8Array): void {
    const { requests } = this.limits
    if (this.isClosed) return
    if (this.pending > requests) this.fail(`More than ${requests} requests have no reply`)
    else if (this.transport === null) this.early.push(bytes)
    else this.transport.send(bytes, 0, bytes.length)
  }

  private opened(transport: Transport, laddr: string): void {
    if (this.isClosed) return
    this.transport = transport
    if (this.early.length > 0) this.send(Buffer.concat(this.early.splice(0)))
    this.events.opened?.(laddr)
  }

  private read(chunk: Uint8Array, n: number): void {
    if (this.isClosed) return
    try {
      this.parser.feed(chunk, n)
    } catch (error) {
      if (!(error instanceof ReplyProtocolError)) throw error
      this.fail(`Protocol error: ${error.message}`)
    }
  }

  private received(reply: Reply): void {
    if (this.isClosed) return
    const answered = this.waiting.shift()
    if (answered !== undefined) answered(reply)
    else if (this.events.pushed !== undefined) this.events.pushed(reply)
    else this.fail('Protocol error: a reply that nobody asked for')
  }

  private fail(reason: string): void {
    if (this.isClosed) return
    this.destroy()
    this.events.closed(reason)
  }

  private closed(reason: string | null): void {
    if (this.isClosed) return
    this.isClosed = true
    this.events.closed(reason)
  }
}
