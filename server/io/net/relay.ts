/**
 * One connection to `primary-port` that a replica passes on to its primary, without reading the bytes. It
 * owns both sockets, and closes them after five seconds at the latest, whatever the two peers do.
 *
 * The end must not cost a request, because few clients repeat one. So it comes with a reply: that is kept
 * back until the primary has closed its side, and then leaves together with the end of the stream. A client
 * that waits for each reply sends nothing meanwhile, and finds the connection closed before its next request.
 * A client that pipelines gets the replies to all requests that ran.
 */
import type { Socket } from 'node:net'

/** How long a relay that should end waits for a reply to end with. */
const REPLY_WITHIN_MS = 1000
/** How long the last replies may take to reach the client. */
const LAST_REPLIES_MS = 1000
/** A chunk that fills no network packet is most likely the end of a reply. */
const SHORT_CHUNK_BYTES = 1200

export class Relay {
  /** Resolves when both sockets are closed. */
  readonly closed: Promise<void>
  private readonly client: Socket
  private readonly primary: Socket
  private state: 'open' | 'due' | 'ending' | 'closed'
  /** Ends the current state. */
  private timer: NodeJS.Timeout

  constructor(client: Socket, primary: Socket, lifeMs: number) {
    this.client = client
    this.primary = primary
    this.state = 'open'
    this.timer = setTimeout(() => this.end(), lifeMs).unref()
    for (const socket of [client, primary]) socket.setNoDelay(true)
    client.on('error', () => client.destroy())
    // The replies that have arrived still reach the client.
    primary.on('error', () => this.stopRequests()).on('close', () => client.end())
    // Before `pipe` adds its listener, which writes the chunk.
    primary.on('data', (chunk: Buffer) => {
      if (this.state === 'due' && chunk.length < SHORT_CHUNK_BYTES) {
        client.cork()
        this.stopRequests()
      } else if (client.writableCorked > 0) {
        // More replies follow, so the client pipelines; keeping them back would stall the pipe.
        client.uncork()
      }
    })
    client.pipe(primary).pipe(client)
    this.closed = new Promise(resolve => {
      client.once('close', () => {
        this.state = 'closed'
        clearTimeout(this.timer)
        primary.destroy()
        resolve()
      })
    })
  }

  /** Ends the relay with the next reply, or soon without one. */
  end(): void {
    if (this.state === 'open') this.enter('due', REPLY_WITHIN_MS, () => this.stopRequests())
  }

  private stopRequests(): void {
    if (this.state === 'ending' || this.state === 'closed') return
    const { client, primary } = this
    this.enter('ending', LAST_REPLIES_MS, () => client.end().destroy())
    client.unpipe(primary).resume()
    primary.end()
  }

  private enter(state: 'due' | 'ending', ms: number, then: () => void): void {
    this.state = state
    clearTimeout(this.timer)
    this.timer = setTimeout(then, ms).unref()
  }
}
