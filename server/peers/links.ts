/**
 * A pool of connections to other servers, with the login and TLS of replication. A link is opened by its
 * first request, pipelines the next ones, and repeats none.
 */
import { type ClientLimits, RespClient } from '../../shared/resp/client.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import { authRequest, type Words } from '../../shared/resp/request.ts'
import { shown } from '../replication/handshake.ts'
import type { Wiring } from '../replication/wiring.ts'
import { type Address, nameOf } from './address.ts'

/** Begins the error that a request gets in place of a reply; the reason follows. */
export const NO_ANSWER = 'NOANSWER'

export class PeerLink {
  readonly address: Address
  /** Why the last request got no text: `-` and the peer's error, or our reason. Null if it got one. */
  failure: string | null = null
  /** The deadlines count from here: when the link was last given a request while idle, in monotonic ms. */
  since = 0
  /** Called when a connection that has worked is lost. */
  onLost: () => void = () => {}
  onUnused: () => void = () => {}
  private readonly wiring: Wiring
  private readonly limits: ClientLimits
  private client: RespClient | null = null
  private waiting: ((reply: Reply) => void)[] = []

  constructor({ host, port }: Address, wiring: Wiring, limits: ClientLimits) {
    this.address = { host, port }
    this.wiring = wiring
    this.limits = limits
  }

  get idle(): boolean {
    return this.waiting.length === 0
  }

  /** Calls `answered` once. */
  send(words: Words, answered: (reply: Reply) => void): void {
    if (this.idle) this.since = this.wiring.monotonicMs()
    if (this.client === null) this.open()
    this.waiting.push(answered)
    this.client!.ask(words, reply => this.received(reply))
  }

  /** @param last the reply to the oldest request; all others get none */
  close(reason: string, last?: Reply): void {
    const { client, waiting } = this
    this.client = null
    this.waiting = []
    this.failure = reason
    client?.destroy()
    if (last !== undefined) waiting.shift()!(last)
    for (const answered of waiting) answered({ error: `${NO_ANSWER} ${reason}` })
  }

  private open(): void {
    const { server, world } = this.wiring
    let hasOpened = false
    this.client = new RespClient(world, this.address.host, this.address.port, this.limits, {
      opened: () => (hasOpened = true),
      closed: reason => {
        const hasWorked = hasOpened && this.failure === null
        this.close(reason ?? 'the connection was closed')
        if (hasWorked) this.onLost()
      },
    })
    const password = server.store.text('masterauth')
    // If that fails, the next request gets an error.
    if (password !== '') this.send(authRequest(server.store.text('masteruser'), password), () => {})
  }

  private received(reply: Reply): void {
    if (isError(reply)) this.failure = shown(`-${reply.error}`)
    else this.failure = typeof reply === 'string' ? null : 'an answer that is no text'
    // The login may be repaired on either side.
    if (isError(reply) && /^NO(AUTH|PERM)/.test(reply.error)) this.close(this.failure!, reply)
    else this.waiting.shift()!(reply)
  }
}

export class LinkPool<Each extends PeerLink = PeerLink> {
  private readonly create: (address: Address) => Each
  private readonly byName = new Map<string, Each>()

  constructor(create: (address: Address) => Each) {
    this.create = create
  }

  get size(): number {
    return this.byName.size
  }

  all(): Each[] {
    return [...this.byName.values()]
  }

  /** @param lane tells several links to one server apart */
  to(address: Address, lane = 0): Each {
    return this.byName.getOrInsertComputed(`${nameOf(address)} ${lane}`, () => this.create(address))
  }

  /** Closes unused links, and those that have been silent: after a partition TCP may take long to recover. */
  tick(now: number, patienceMs: number, unusedMs: number = 5000 + patienceMs): void {
    for (const [name, link] of this.byName) {
      if (!link.idle && now - link.since > patienceMs) link.close('it has not answered in time')
      if (!link.idle || now - link.since <= unusedMs) continue
      this.byName.delete(name)
      link.close('unused')
      link.onUnused()
    }
  }
}
