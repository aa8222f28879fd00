/** Moves one session's bytes to its two peers, and stops reading either while the other falls behind. */
import type { Transport } from '../../shared/ports/transport.ts'
import type { Replies } from './replies.ts'
import type { Requests } from './requests.ts'
import type { Upstream } from './upstream.ts'

/** With so many bytes waiting for one side, the other is not read. */
export const WINDOW: number = 256 * 1024
/** To keep fewer bytes of replies costs a server less than to read an acknowledgement. */
const ACK_BYTES = 64

export class Flow {
  /** What has arrived since the server was last told so. */
  unackedBytes = 0
  private isClientPaused = false
  private pausedServer: Upstream | null = null
  private readonly client: Transport
  private readonly requests: Requests
  private readonly replies: Replies

  constructor(client: Transport, requests: Requests, replies: Replies) {
    this.client = client
    this.requests = requests
    this.replies = replies
  }

  /** @param source null unless the session is live */
  toClient(source: Upstream | null): void {
    const { client } = this
    this.replies.sendTo(client)
    if (source === null || source === this.pausedServer || client.pending() <= WINDOW) return
    const isAwaited = this.pausedServer !== null
    this.pausedServer = source
    source.pause(true)
    if (isAwaited) return
    client.drained(() => {
      const paused = this.pausedServer!
      this.pausedServer = null
      paused.pause(false)
    })
  }

  toServer(upstream: Upstream, isRecorded: boolean): void {
    const { requests } = this
    const { transport } = upstream
    const { buf, end } = requests.bytes
    if (isRecorded && requests.isSentWhole && this.unackedBytes >= ACK_BYTES) {
      this.unackedBytes = 0
      upstream.sendWithAck(requests.answered, buf, end - requests.unsentBytes, end)
    } else transport.send(buf, end - requests.unsentBytes, end)
    requests.markSent()
    if (this.isClientPaused || transport.pending() <= WINDOW) return
    this.pauseClient(true)
    transport.drained(() => this.pauseClient(false))
  }

  pauseClient(paused: boolean): void {
    if (paused !== this.isClientPaused) this.client.pause(paused)
    this.isClientPaused = paused
  }
}
