/** Redisson resends without closing, so the proxy works out when it gives up (docs/internals/resends.md). */
import type { Args } from '../../shared/resp/args.ts'

/** It gives no name, but has sent two PINGs among so many requests of each connection. */
const GREETING_REQUESTS = 5
/** A tick before its timeout of three seconds. */
const TIMEOUT_MS = 2880
/** What it sends again on any connection of its pool, and must not run twice. */
const RESENT = /^(EVAL(SHA)?|FCALL|EXEC|S?PUBLISH|SPOP|ZPOPM(IN|AX)|[LZ]MPOP|LMOVE|LINSERT|LREM)$/

export class RedissonWatch {
  private readonly client: { readonly library: string; readonly isResp3: boolean }
  private readonly now: () => number
  private requests = 0
  private pings = 0
  /** When it sent the first such write since it last got a reply. */
  private sentAt = Number.POSITIVE_INFINITY

  constructor(client: RedissonWatch['client'], now: () => number) {
    this.client = client
    this.now = now
  }

  /** Ten times a second. With RESP3 it asks for maintenance notifications, and waits. */
  hasTimedOut(awaitsReply: boolean): boolean {
    // Its batches may turn replies off.
    if (!awaitsReply) this.served()
    const { client, sentAt } = this
    if (sentAt === Number.POSITIVE_INFINITY || client.library !== '' || client.isResp3) return false
    return this.now() - sentAt >= TIMEOUT_MS
  }

  heard(args: Args): void {
    if (this.pings < 2) {
      if (this.requests++ < GREETING_REQUESTS && args.is(0, 'PING')) this.pings++
    } else if (RESENT.test(args.keyword(0))) this.sentAt = Math.min(this.sentAt, this.now())
  }

  served(): void {
    this.sentAt = Number.POSITIVE_INFINITY
  }
}
