/**
 * Tells the primary of sessions that have ended without its knowledge.
 *
 * - Some have ended after QUIT, in a blocking command, or between two primaries. Their entries would fill the
 *   servers' tables, and push out those of idle clients. Their last writes would also be in doubt.
 * - The clients of others have given up on requests that may have run, and may send them again.
 * - Yet others are about to end, because the proxy stops (`drain.ts`).
 */
import type { Dial } from '../../shared/ports/dial.ts'
import { RespClient } from '../../shared/resp/client.ts'
import { SECRET_CHARS } from '../../shared/resp/proxy-protocol.ts'
import type { Abandonment } from '../../shared/resp/proxy-resends.ts'
import { isError, type Reply } from '../../shared/resp/reply.ts'
import { authRequest } from '../../shared/resp/request.ts'
import type { Address } from '../config/directives.ts'
import type { ProxyPorts } from './ports.ts'
import type { Trunks } from './trunks.ts'

const KEPT_MAX = 65_536
/** A connection without a login may send arguments of 16 KiB. */
const PER_REQUEST = 16_384 / SECRET_CHARS
/** By then a primary has forgotten the session's replies, or its shard has left the cluster. */
const REPORTED_MS = 90_000
const RETRY_MS = 20
const LIMITS = { replyBytes: 4096, requests: 2 * KEPT_MAX }
const PASSING = /^(TRYAGAIN|LOADING|BUSY|ERR max number)/

interface Shard {
  readonly ports: ProxyPorts
  readonly trunks: Trunks
  readonly primary: Address | null
  now(): number
}

/** A request that no primary has answered yet. */
interface Report {
  /** When the session's requests were sent, or when it ended. */
  readonly at: number
  readonly verb: 'ABANDON' | 'CLOSING' | 'FORGET'
  argument(ageMs: number): string
}

export class Departed {
  private readonly shard: Shard
  private readonly secrets: string[] = []
  /** The last sessions whose end a primary was told of. It may have failed before it passed that on. */
  private readonly told: string[] = []
  private readonly reports = new Set<Report>()
  private messenger: RespClient | null = null
  private isLoggedIn = false
  private isRetryDue = false

  constructor(shard: Shard) {
    this.shard = shard
  }

  /** Whether a primary has still to hear of a session. */
  get isOwing(): boolean {
    return this.reports.size + this.secrets.length > 0
  }

  /** @param isTold the primary has got PROXY END */
  add(secret: string, isTold: boolean): void {
    const { secrets, told } = this
    if (!isTold && secrets.length < KEPT_MAX) secrets.push(secret)
    else if (told.push(secret) > 2 * PER_REQUEST) told.splice(0, PER_REQUEST)
  }

  abandon(session: Omit<Abandonment, 'ageMs'>, sentAt: number): void {
    this.report({ at: sentAt, verb: 'ABANDON', argument: ageMs => JSON.stringify({ ...session, ageMs }) })
  }

  announce(hosts: readonly string[]): void {
    this.report({ at: this.shard.now(), verb: 'CLOSING', argument: () => hosts.join(' ') })
  }

  /** The primary may have failed. */
  doubt(): void {
    this.secrets.push(...this.told.splice(0))
  }

  moved(): void {
    this.doubt()
    this.hangUp()
    this.sendAll()
    this.tick()
  }

  /** Ten times a second. */
  tick(): void {
    const { secrets, shard } = this
    while (secrets.length > 0) {
      const some = secrets.splice(-PER_REQUEST).join('')
      this.report({ at: shard.now(), verb: 'FORGET', argument: () => some })
    }
  }

  /** Every second. */
  review(): void {
    this.messenger?.nudge()
  }

  private report(report: Report): void {
    if (this.reports.size >= KEPT_MAX) return
    this.reports.add(report)
    if (this.messenger === null) this.sendAll()
    else if (this.messenger.isOpen) this.send(report)
  }

  private sendAll(): void {
    const { primary, trunks } = this.shard
    const oldest = this.shard.now() - REPORTED_MS
    for (const report of this.reports) if (report.at < oldest) this.reports.delete(report)
    if (primary === null || this.reports.size === 0 || this.messenger !== null) return
    const dial: Dial = { connect: (_host, _port, events) => trunks.dial(primary, events) }
    this.messenger = new RespClient(dial, primary.host, primary.port, LIMITS, {
      // The ages would be wrong if they had waited for the connection.
      opened: () => {
        for (const report of this.reports) this.send(report)
      },
      closed: () => this.retrySoon(),
    })
  }

  private send(report: Report): void {
    const { argument, at, verb } = report
    const answered = (reply: Reply): void => {
      if (this.accepts(reply) && this.reports.delete(report) && this.reports.size === 0) this.hangUp()
    }
    const [user, password] = this.shard.ports.logins().server
    if (verb !== 'FORGET' && !this.isLoggedIn) {
      if (password !== '') this.messenger?.ask(authRequest(user, password), reply => this.accepts(reply))
      this.isLoggedIn = true
    }
    this.messenger?.ask(['PROXY', verb, argument(Math.ceil(this.shard.now() - at))], answered)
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
    this.isLoggedIn = false
  }
}
