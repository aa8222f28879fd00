/**
 * The requests of a connection from a write on that waits until the proxy has the earlier replies. They are
 * read and kept here, because the proxy's word comes after them.
 */
import { assert } from '../../../shared/bytes/assert.ts'
import { ByteQueue } from '../../../shared/bytes/byte-queue.ts'
import type { Args } from '../../../shared/resp/args.ts'
import { encodeRequest } from '../../../shared/resp/request.ts'
import { REQUEST, RequestParser } from '../../../shared/resp/request-parser.ts'

/** Beyond so many bytes nothing waits: the client may write its whole pipeline before it reads. */
const BYTES_MAX = 32 << 20

export class HeldRequests {
  /** The number of replies that they wait for; 0 if they may run. */
  private awaited = 0
  /** A wait for so many was given up. There is none until the proxy has them. */
  private givenUp = 0
  /** In RESP. */
  private readonly requests = new ByteQueue()
  private parser: RequestParser | null = null
  /** The size of the first one, if `next` has returned it. */
  private running = 0

  get bytes(): number {
    return this.requests.length - this.running
  }

  get mayWait(): boolean {
    return this.givenUp === 0
  }

  /** `args` is the first request after that many replies. */
  wait(args: Args, replies: number): void {
    this.awaited = replies
    if (this.running === 0) this.add(args)
    this.running = 0
  }

  /** Keeps a request if earlier ones wait. */
  takes(args: Args): boolean {
    if (this.awaited === 0) return false
    this.add(args)
    if (this.bytes > BYTES_MAX) this.giveUp()
    return true
  }

  private add(args: Args): void {
    if (args.end > args.start) return this.requests.append(args.buf, args.start, args.end)
    const inline = encodeRequest(Array.from({ length: args.argc }, (_, i) => args.text(i)))
    this.requests.append(inline, 0, inline.length)
  }

  acknowledge(replies: number): void {
    if (replies >= this.awaited) this.awaited = 0
    if (replies >= this.givenUp) this.givenUp = 0
  }

  /** Returns whether any have waited. */
  giveUp(): boolean {
    if (this.awaited === 0) return false
    this.givenUp = this.awaited
    this.awaited = 0
    return true
  }

  /** The next one that may run, valid until the next call; or null. */
  next(): Args | null {
    const { requests } = this
    if (requests.end === 0 || this.awaited > 0) return null
    requests.drop(this.running)
    this.running = 0
    if (requests.end === 0) {
      requests.renew()
      return (this.parser = null)
    }
    const parser = (this.parser ??= new RequestParser())
    parser.maxBulk = requests.length
    parser.feed(requests.buf, requests.end)
    parser.pass(requests.start)
    const found = parser.next()
    assert(found === REQUEST, 'whole requests are held')
    this.running = parser.args.end - requests.start
    return parser.args
  }
}
