/**
 * Owns the connections of a control port, from before a TLS handshake until they are closed. Each has a
 * deadline in every state, and there is a limit on their number. At the limit a new connection replaces an
 * old one, so that a probe gets through however many silent connections there are.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'

/** In ms. */
export interface Deadlines {
  /** For a new connection's handshake and headers, and for the body of a request. */
  readonly request: number
  /** From the end of a response to the headers of the next request. */
  readonly idle: number
  /** For a client to take a response that does not fit in the kernel's buffers. */
  readonly response: number
}

/** `idle` is longer than the interval between two scrapes. */
export const DEADLINES: Deadlines = { request: 10_000, idle: 75_000, response: 30_000 }

/** The most requests that a client may send ahead of their responses. */
const PIPELINED_MAX = 128

interface Connection {
  /** The TCP socket, also with TLS. */
  readonly socket: Socket
  /** The responses that have not been sent completely, in order. */
  readonly responses: ServerResponse[]
  served: boolean
  /** When the current wait for the client began, by `now`. */
  since: number
}

export class Connections {
  private readonly most: () => number
  private readonly deadlines: Deadlines
  /** By `endpointsOf`, which a TLS socket shares with its TCP socket. */
  private readonly open = new Map<string, Connection>()
  private timer: NodeJS.Timeout | null = null
  private readonly period: number
  /** In ms, counted by the timer: time in which a slow command blocks the process is not the client's. */
  private now = 0

  /** @param most how many connections there may be */
  constructor(most: () => number, deadlines: Deadlines = DEADLINES) {
    this.most = most
    this.deadlines = deadlines
    this.period = deadlines.request / 10
  }

  /**
   * Takes a new connection. False, and the caller must close it, if it is one too many.
   * @param scarce whether it has one of the last descriptors of the process
   */
  admit(socket: Socket, scarce: boolean): boolean {
    if (socket.remotePort === undefined) return false
    if (scarce || this.open.size >= this.most()) {
      const replaced = this.leastUseful()
      if (replaced === undefined) return false
      this.drop(...replaced)
    }
    const key = endpointsOf(socket)
    const connection = { socket, responses: [], served: false, since: this.now }
    this.open.get(key)?.socket.destroy()
    this.open.set(key, connection)
    socket.once('close', () => this.drop(key, connection))
    this.timer ??= setInterval(() => this.dropLate(), this.period).unref()
    return true
  }

  /**
   * Calls `answer` when the responses to the connection's earlier requests have left, so that a client that
   * does not read holds one response at most.
   */
  serve({ socket }: IncomingMessage, response: ServerResponse, answer: () => void): void {
    const connection = this.open.get(endpointsOf(socket))
    if (connection === undefined || connection.responses.length >= PIPELINED_MAX) {
      socket.destroy()
      return
    }
    const { responses } = connection
    if (responses.push(response) === 1) connection.since = this.now
    response.once('close', () => {
      responses.splice(responses.indexOf(response), 1)
      connection.served = true
      connection.since = this.now
    })
    if (response.socket === null) response.once('socket', () => queueMicrotask(answer))
    else answer()
  }

  close(): void {
    for (const entry of this.open) this.drop(...entry)
  }

  /** The connection whose client has been waited for longest; if all are being answered, the oldest. */
  private leastUseful(): [string, Connection] | undefined {
    const all = [...this.open]
    const waiting = all.filter(([, connection]) => this.patienceWith(connection) !== null)
    return waiting.sort(([, a], [, b]) => a.since - b.since)[0] ?? all[0]
  }

  /** How long the client may take for what it has to do next; null while it is our turn. */
  private patienceWith({ responses: [response], served }: Connection): number | null {
    const { deadlines } = this
    if (response === undefined) return served ? deadlines.idle : deadlines.request
    if (!response.req.complete) return deadlines.request
    return response.writableLength > 0 ? deadlines.response : null
  }

  private dropLate(): void {
    const now = (this.now += this.period)
    for (const [key, connection] of this.open) {
      const patience = this.patienceWith(connection)
      if (patience === null) connection.since = now
      else if (now - connection.since > patience) this.drop(key, connection)
    }
  }

  private drop(key: string, connection: Connection): void {
    connection.socket.destroy()
    if (this.open.get(key) === connection) this.open.delete(key)
    if (this.open.size > 0 || this.timer === null) return
    clearInterval(this.timer)
    this.timer = null
  }
}

function endpointsOf({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`
}
