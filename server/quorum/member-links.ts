/** This server's connections to other members. They are opened by the first request, and never retry. */
import { REFUSED } from '../../shared/ports/dial.ts'
import type { Transport } from '../../shared/ports/transport.ts'
import { request, shown } from '../replication/handshake.ts'
import { LineReader } from '../replication/line-reader.ts'
import type { Wiring } from '../replication/wiring.ts'
import { messageMax, type Request } from './messages.ts'
import { type Address, nameOf } from './sync-set.ts'

/** Gets the JSON of the answer, or null if there will be none. */
type Answered = (text: string | null) => void

/** A link without requests is closed after this long, ms. */
const UNUSED_MS = 5000

export class MemberLink {
  readonly address: Address
  /** Why the last request got no answer; null if it got one. */
  failure: string | null = null
  /** When the last request was sent, or the oldest that waits; monotonic ms. */
  askedAt = 0
  private readonly wiring: Wiring
  /** Called when a connection that had opened is closed by the other side. */
  private readonly lost: (link: MemberLink) => void
  private connection: { destroy(): void } | null = null
  private transport: Transport | null = null
  private unsent: Uint8Array[] = []
  private waiting: Answered[] = []

  constructor(address: Address, wiring: Wiring, lost: (link: MemberLink) => void) {
    this.address = address
    this.wiring = wiring
    this.lost = lost
  }

  get idle(): boolean {
    return this.waiting.length === 0
  }

  /** Whether the host has said that nothing listens on the port. */
  get refused(): boolean {
    return this.failure === REFUSED
  }

  ask(message: Request, answered: Answered): void {
    if (this.idle) this.askedAt = this.wiring.monotonicMs()
    if (this.connection === null) this.open()
    this.send(request('REPLCONF', 'QUORUM', JSON.stringify(message)), answered)
  }

  /** Closes the connection; the requests that wait get no answer. */
  close(reason: string): void {
    const { connection, waiting } = this
    this.connection = null
    this.transport = null
    this.unsent = []
    this.waiting = []
    this.failure = reason
    connection?.destroy()
    for (const answered of waiting) answered(null)
  }

  private send(bytes: Uint8Array, answered: Answered): void {
    this.waiting.push(answered)
    if (this.transport === null) this.unsent.push(bytes)
    else this.transport.send(bytes, 0, bytes.length)
  }

  private open(): void {
    const { server, world } = this.wiring
    const lines = new LineReader(messageMax(server))
    const current = (): boolean => this.connection === connection
    const connection = world.connect(this.address.host, this.address.port, {
      opened: transport => {
        if (!current()) return
        this.transport = transport
        const bytes = Buffer.concat(this.unsent.splice(0))
        transport.send(bytes, 0, bytes.length)
      },
      data: (chunk, n) => {
        for (let at = 0; at < n && current(); ) {
          at = lines.take(chunk, at, n)
          if (lines.overlong !== null) this.close('an answer without end')
          else if (lines.line !== null) this.received(lines.line)
        }
        return false
      },
      closed: reason => {
        if (!current()) return
        const worked = this.transport !== null && this.failure === null
        this.close(reason ?? 'the connection was closed')
        if (worked) this.lost(this)
      },
    })
    this.connection = connection
    const [user, password] = [server.store.text('masteruser'), server.store.text('masterauth')]
    // If that fails, the next request gets an error.
    if (password !== '') this.send(request('AUTH', ...(user === '' ? [] : [user]), password), () => {})
  }

  private received(line: string): void {
    const answered = this.waiting.shift()
    if (answered === undefined) return this.close('an answer without a request')
    const ok = line.startsWith('+')
    this.failure = ok ? null : shown(line)
    answered(ok ? line.slice(1) : null)
    // The user or the password may be changed on either side.
    if (/^-NO(AUTH|PERM)/.test(line)) this.close(shown(line))
  }
}

export class MemberLinks {
  private readonly wiring: Wiring
  /** See `MemberLink.lost`. */
  private readonly lost: (link: MemberLink) => void
  private readonly byName = new Map<string, MemberLink>()

  constructor(wiring: Wiring, lost: (link: MemberLink) => void) {
    this.wiring = wiring
    this.lost = lost
  }

  get size(): number {
    return this.byName.size
  }

  all(): MemberLink[] {
    return [...this.byName.values()]
  }

  to({ host, port }: Address): MemberLink {
    const address = { host, port }
    return this.byName.getOrInsertComputed(
      nameOf(address),
      () => new MemberLink(address, this.wiring, this.lost),
    )
  }

  /** Closes unused links, and those that have been silent: after a partition TCP may take long to recover. */
  tick(now: number, patienceMs: number): void {
    for (const [name, link] of this.byName) {
      if (!link.idle && now - link.askedAt > patienceMs) link.close('no answer')
      if (!link.idle || now - link.askedAt <= UNUSED_MS + patienceMs) continue
      this.byName.delete(name)
      link.close('unused')
    }
  }
}
