/**
 * A connection to a server that keys are moved to. It serves one migration at a time and is kept for reuse
 * (`Migrations`). Each request gets a reply of one line.
 */

import { latin1 } from '../../shared/bytes/text.ts'
import type { Dial, DialEvents } from '../../shared/ports/dial.ts'
import { REFUSED } from '../../shared/ports/dial.ts'
import type { Transport } from '../../shared/ports/transport.ts'

/** The current user of the connection. */
export interface TargetUser {
  opened(): void
  /** One reply: a line without its line end. */
  replied(line: string): void
  /**
   * The connection is closed; `refused`: the other machine had at least replied to the connection attempt.
   */
  lost(refused: boolean): void
}

/** The longest line that is accepted, in bytes, as in Redis. */
const LINE_MAX = 1024

export class Target implements DialEvents {
  /** `host:port`. */
  readonly name: string
  /** The database selected at the target; -1 when unknown. */
  db: number
  user: TargetUser | null
  /** When the last migration ended, wall-clock ms. */
  idleSince: number
  /** Called when the connection is closed while unused. */
  private readonly onLost: (target: Target) => void
  private readonly link: { destroy(): void }
  private transport: Transport | null
  private line: string

  constructor(dial: Dial, host: string, port: number, user: TargetUser, onLost: (target: Target) => void) {
    this.name = `${host}:${port}`
    this.db = -1
    this.user = user
    this.idleSince = 0
    this.onLost = onLost
    this.transport = null
    this.line = ''
    this.link = dial.connect(host, port, this)
  }

  get isOpen(): boolean {
    return this.transport !== null
  }

  /** Bytes sent that the kernel has not accepted yet. */
  pending(): number {
    return this.transport?.pending() ?? 0
  }

  /** Sends bytes that must not be overwritten afterwards. */
  send(bytes: Uint8Array): void {
    this.transport?.send(bytes, 0, bytes.length)
  }

  destroy(): void {
    this.user = null
    this.link.destroy()
  }

  opened(transport: Transport): void {
    this.transport = transport
    this.user?.opened()
  }

  data(chunk: Uint8Array, n: number): void {
    this.line += latin1(chunk, 0, n)
    for (let end = this.line.indexOf('\n'); end >= 0; end = this.line.indexOf('\n')) {
      const line = this.line.slice(0, end).replace(/\r$/, '')
      this.line = this.line.slice(end + 1)
      this.user?.replied(line)
    }
    if (this.line.length > LINE_MAX) {
      this.link.destroy()
      this.closed(null)
    }
  }

  closed(reason: string | null): void {
    const { user } = this
    const refused = this.transport !== null || reason === REFUSED
    this.transport = null
    this.user = null
    if (user === null) this.onLost(this)
    else user.lost(refused)
  }
}
