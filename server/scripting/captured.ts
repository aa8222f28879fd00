/** Receives the replies to the commands that a script calls. */
import type { Viewed } from '../../shared/bytes/view.ts'
import { type ReplySink, type ReplyWriter, replyBuffer } from '../../shared/resp/reply-writer.ts'
import type { CommandReply } from './lua/redis/host.ts'

/** The rest of a longer reply is dropped, and the script gets an error. */
const REPLY_MAX = 2 ** 30

export class Captured implements ReplySink, CommandReply {
  /** Where a reply is written; only a longer one is collected in pieces. */
  readonly buffer: Viewed = replyBuffer()
  bytes: Uint8Array = this.buffer
  length = 0
  tookLong = false
  flushed: Uint8Array[] = []
  private flushedBytes = 0

  /** Takes what `work` writes to `reply`. */
  take(reply: ReplyWriter, resp3: boolean, work: () => void): this {
    reply.capture(this, this.buffer, resp3)
    try {
      work()
    } finally {
      this.end(reply.endCapture())
    }
    return this
  }

  /** See ReplySink. The reply belongs to a single client. */
  piece(): void {}

  /** See ReplySink. */
  flush(buf: Uint8Array, start: number, end: number): Uint8Array {
    if (this.flushedBytes <= REPLY_MAX) this.flushed.push(Buffer.from(buf.subarray(start, end)))
    this.flushedBytes += end - start
    return buf
  }

  /** The reply has ended, with `rest` bytes of it in the buffer. */
  end(rest: number): void {
    this.bytes = this.buffer
    this.length = rest
    if (this.flushedBytes === 0) return
    this.flush(this.buffer, 0, rest)
    this.length = this.flushedBytes <= REPLY_MAX ? this.flushedBytes : -1
    if (this.length >= 0) this.bytes = Buffer.concat(this.flushed)
    this.flushed = []
    this.flushedBytes = 0
  }
}
