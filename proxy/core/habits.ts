/**
 * Most libraries close a connection when its timeout ends. These two leave it open, so the proxy has to work
 * out when they give up (docs/internals/resends.md).
 */
import type { Args } from '../../shared/resp/args.ts'
import type { Notable } from './notable.ts'

const RUBY_LIBRARY = /^redis-(client|rb)\b/
/** Redisson gives no name, but has sent two PINGs among so many requests of each connection. */
const GREETING_REQUESTS = 5
/** A tick before its timeout of three seconds. */
const REDISSON_MS = 2880
/** What it sends again on any connection of its pool, and must not run twice. */
const RESENT = /^(EVAL(SHA)?|FCALL|EXEC|S?PUBLISH|SPOP|ZPOPM(IN|AX)|[LZ]MPOP|LMOVE|LINSERT|LREM)$/

/**
 * Ruby's redis-client never reads the connection again once a blocking pop has timed out. It sends the pop
 * once more if we close while it still waits. Older versions give no name, but write in lower case. So may a
 * user of redis-cli, which does not try again; its pop is the connection's first request about data.
 */
export function isRubysPop({ name, words }: Notable, library: string, isFirst: boolean): boolean {
  const isRuby = library === '' ? !isFirst && words[0]!.startsWith('b') : RUBY_LIBRARY.test(library)
  return isRuby && name.startsWith('B')
}

/** Tells whether a connection is Redisson's, and when a write of it times out. */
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
    return this.now() - sentAt >= REDISSON_MS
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
