/** This server's connections to other members. They are opened by the first request, and never retry. */

import { REFUSED } from '../../shared/ports/dial.ts'
import { RespClient } from '../../shared/resp/client.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import { authRequest, type Words } from '../../shared/resp/request.ts'
import { type Address, nameOf } from '../peers/address.ts'
import { shown } from '../replication/handshake.ts'
import type { Wiring } from '../replication/wiring.ts'
import { messageMax, type Request } from './messages.ts'

/** Gets the JSON of the answer, or null if there will be none. */
type Answered = (text: string | null) => void

/** A link without requests is closed after this long, ms. */
const UNUSED_MS = 5000
/** Most requests wait for an idle link, but each change of the set goes at once: one per slot, at worst. */
const REQUESTS_MAX = 65_536

export class MemberLink {
  readonly address: Address
  /** Why the last request got no answer; null if it got one. */
  failure: string | null = null
  /** When the last request was sent, or the oldest that waits; monotonic ms. */
  askedAt = 0
  private readonly wiring: Wiring
  /** Called when a connection that had opened is lost. */
  private readonly lost: (link: MemberLink) => void
  private client: RespClient | null = null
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
    if (this.client === null) this.open()
    this.send(['REPLCONF', 'QUORUM', JSON.stringify(message)], answered)
  }

  /** Closes the connection; the requests that wait get no answer. */
  close(reason: string): void {
    const { client, waiting } = this
    this.client = null
    this.waiting = []
    this.failure = reason
    client?.destroy()
    for (const answered of waiting) answered(null)
  }

  private send(words: Words, answered: Answered): void {
    this.waiting.push(answered)
    this.client!.ask(words, reply => this.received(reply))
  }

  private open(): void {
    const { server, world } = this.wiring
    const { host, port } = this.address
    const bytes = messageMax(server)
    const limits = { replyBytes: bytes, lineBytes: bytes, requests: REQUESTS_MAX }
    let hasOpened = false
    this.client = new RespClient(world, host, port, limits, {
      opened: () => (hasOpened = true),
      closed: reason => {
        const worked = hasOpened && this.failure === null
        this.close(reason ?? 'the connection was closed')
        if (worked) this.lost(this)
      },
    })
    const [user, password] = [server.store.text('masteruser'), server.store.text('masterauth')]
    // If that fails, the next request gets an error.
    if (password !== '') this.send(authRequest(user, password), () => {})
  }

  private received(reply: Reply): void {
    const text = typeof reply === 'string' ? reply : null
    const refusal = isError(reply) ? shown(`-${reply.error}`) : 'an answer that is no text'
    this.failure = text === null ? refusal : null
    this.waiting.shift()!(text)
    // The user or the password may be changed on either side.
    if (/^-NO(AUTH|PERM)/.test(refusal)) this.close(refusal)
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
