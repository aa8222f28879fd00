/**
 * A proxy that inherits its socket finds the clients of its predecessor waiting there, and they all begin at
 * once. Messages wait for a moment, so that their subscribers have subscribed again.
 */
import { latin1 } from '../../shared/bytes/text.ts'
import { withView } from '../../shared/bytes/view.ts'
import type { ConnectionEvents } from '../../shared/ports/network.ts'
import type { Guest } from './backend.ts'
import { WINDOW } from './flow.ts'

/** From the last reply to a handshake; and at most, from when the proxy knows where to send requests. */
const HEAD_START_MS = 200
const HEAD_START_MAX_MS = 800
const GREETS = /\r\n(HELLO|AUTH|CLIENT|INFO|[PS]?SUBSCRIBE)\r\n/i
const PUBLISHES = /\r\nS?PUBLISH\r\n/i

export class HeadStart {
  isOver = false
  private knownAt = Number.POSITIVE_INFINITY
  private greetedAt = Number.NEGATIVE_INFINITY
  private readonly greeting = new Set<Guest>()
  private readonly releases = new Set<() => void>()

  /** The events for a connection that has just been accepted. */
  before(guest: Guest): ConnectionEvents {
    const held: Uint8Array[] = []
    let heldBytes = 0
    const release = (): void => {
      for (const bytes of held.splice(0)) guest.data(withView(bytes), bytes.length)
    }
    return {
      data: (chunk, n) => {
        if (this.isOver) return guest.data(chunk, n)
        const text = latin1(chunk, 0, n)
        if (GREETS.test(text)) this.greeting.add(guest)
        else this.greeting.delete(guest)
        if (held.length === 0 && !PUBLISHES.test(text)) return guest.data(chunk, n)
        held.push(Buffer.copyBytesFrom(chunk, 0, n))
        heldBytes += n
        if (heldBytes > WINDOW) release()
        else this.releases.add(release)
      },
      // A client that publishes and closes at once has still published.
      ended() {
        release()
        return guest.ended!()
      },
      closed() {
        release()
        guest.closed()
      },
    }
  }

  tick(now: number, isKnown: boolean): void {
    if (this.isOver || !isKnown) return
    this.knownAt = Math.min(this.knownAt, now)
    if (this.greeting.values().some(({ awaitsReply }) => awaitsReply)) this.greetedAt = now
    const endAt = Math.max(this.knownAt, this.greetedAt) + HEAD_START_MS
    this.isOver = now >= Math.min(endAt, this.knownAt + HEAD_START_MAX_MS)
    if (!this.isOver) return
    for (const release of this.releases) release()
    this.releases.clear()
    this.greeting.clear()
  }
}
