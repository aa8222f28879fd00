/**
 * Tells the primary of sessions that have ended without its knowledge.
 *
 * - Some have ended after QUIT, in a blocking command, or between two primaries. Their entries would fill the
 *   servers' tables, and push out those of idle clients. A new primary would also wait for them.
 * - The clients of others have given up on requests that may have run, and may send them again.
 */
import type { Dial } from '../../shared/ports/dial.ts'
import { RespClient } from '../../shared/resp/client.ts'
import { SECRET_CHARS } from '../../shared/resp/proxy-protocol.ts'
import type { Abandonment } from '../../shared/resp/proxy-resends.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import { authRequest, encodeRequest } from '../../shared/resp/request.ts'
import type { Address } from '../config/directives.ts'
import type { ProxyPorts } from './ports.ts'
import type { Trunks } from './trunks.ts'

const KEPT_MAX = 65_536
/** A connection without a login may send arguments of 16 KiB. */
const PER_REQUEST = 16_384 / SECRET_CHARS
const RETRY_MS = 10
const LIMITS = { replyBytes: 4096, requests: 2 * KEPT_MAX }
const PASSING = /^(TRYAGAIN|LOADING|BUSY|ERR max number)/

interface Shard {
  readonly ports: ProxyPorts
  readonly trunks: Trunks
  readonly primary: Address | null
  now(): number
}

export class Departed {
  private readonly shard: Shard
  private readonly secrets: string[] = []
  /** The last sessions whose end a primary was told of. It may have failed before it passed that on. */
  private readonly told: string[] = []
  private hasMoved = false
  /** Those that no primary has confirmed yet, each with the time of its requests. */
  private readonly abandoned = new Map<Omit<Abandonment, 'ageMs'>, number>()
  private messenger: RespClient | null = null
  private isRetryDue = false

  constructor(shard: Shard) {
    this.shard = shard
  }

  /** Whether a primary has still to hear of abandoned requests. */
  get isOwing(): boolean {
    return this.abandoned.size > 0
  }

  /** @param isTold the primary has got PROXY END */
  add(secret: string, isTold: boolean): void {
    const { secrets, told } = this
    if (!isTold && secrets.length < KEPT_MAX) secrets.push(secret)
    else if (told.push(secret) > 2 * PER_REQUEST) told.splice(0, PER_REQUEST)
  }

  abandon(session: Omit<Abandonment, 'ageMs'>, sentAt: number): void {
    if (this.abandoned.size >= KEPT_MAX) return
    this.abandoned.set(session, sentAt)
    if (this.messenger === null) this.sendAll()
    else if (this.messenger.isOpen) this.send(session, sentAt)
  }

  /** There is another primary. */
  moved(): void {
    this.secrets.push(...this.told.splice(0))
    this.hasMoved = true
    this.hangUp()
    this.sendAll()
  }

  /** The primary has taken a session. */
  served(): void {
    if (this.hasMoved) this.forget()
    this.hasMoved = false
  }

  /** Every second. */
  review(holdMs: number): void {
    const { abandoned, shard } = this
    this.forget()
    for (const [session, sentAt] of abandoned)
      if (shard.now() - sentAt > 2 * holdMs) abandoned.delete(session)
    if (abandoned.size === 0) this.hangUp()
    else this.messenger?.nudge()
  }

  /** Tries once: a table also forgets by itself. */
  private forget(): void {
    const { primary, trunks } = this.shard
    if (this.secrets.length === 0 || primary === null || !trunks.isOpenTo(primary)) return
    const secrets = this.secrets.splice(0)
    trunks.dial(primary, {
      opened(circuit) {
        while (secrets.length > 0) {
          const bytes = encodeRequest(['PROXY', 'FORGET', secrets.splice(-PER_REQUEST).join('')])
          circuit.send(bytes, 0, bytes.length)
        }
        circuit.end()
      },
      data() {},
      closed() {},
    })
  }

  private sendAll(): void {
    const { ports, primary, trunks } = this.shard
    if (primary === null || this.abandoned.size === 0 || this.messenger !== null) return
    const dial: Dial = { connect: (_host, _port, events) => trunks.dial(primary, events) }
    this.messenger = new RespClient(dial, primary.host, primary.port, LIMITS, {
      // The ages would be wrong if they had waited for the connection.
      opened: () => {
        const [user, password] = ports.logins().server
        if (password !== '') this.messenger!.ask(authRequest(user, password), reply => this.accepts(reply))
        for (const [session, sentAt] of this.abandoned) this.send(session, sentAt)
      },
      closed: () => this.retrySoon(),
    })
  }

  private send(session: Omit<Abandonment, 'ageMs'>, sentAt: number): void {
    const json = JSON.stringify({ ...session, ageMs: Math.ceil(this.shard.now() - sentAt) })
    this.messenger?.ask(['PROXY', 'ABANDON', json], reply => {
      if (this.accepts(reply) && this.abandoned.delete(session) && !this.isOwing) this.hangUp()
    })
  }

  /** Any other error is final: the server is of an earlier release, or does not believe this proxy. */
  private accepts(reply: Reply): boolean {
    if (!isError(reply) || !PASSING.test(reply.error)) return true
    this.retrySoon()
    return false
  }

  private retrySoon(): void {
    this.hangUp()
    if (this.isRetryDue) return
    this.isRetryDue = true
    this.shard.ports.timers.after(RETRY_MS, () => {
      this.isRetryDue = false
      this.sendAll()
    })
  }

  private hangUp(): void {
    this.messenger?.destroy()
    this.messenger = null
  }
}
