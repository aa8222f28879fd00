/**
 * Writes replies, RESP2 or RESP3, into one buffer that all connections share. The replies to one connection
 * in one turn are a piece of this buffer, and all pieces are sent together at the end of the turn
 * (consecutive sends wake a sleeping peer only once, while sends between reads wake it each time). When the
 * buffer is full, its content is sent and writing continues, so even the largest reply is never held in
 * memory as a whole.
 */

import { copyBytes } from '../bytes/copy.ts'
import { DOUBLE_TEXT_MAX, writeDouble } from '../bytes/double.ts'
import { digits, writeInteger } from '../bytes/integer.ts'
import { writeLatin1 } from '../bytes/text.ts'
import { type Viewed, viewedBuffer, viewOf, withView } from '../bytes/view.ts'
import { bulkHeads, headBytes, LINE_END, SHORT_BULK } from './short-bulk.ts'

/** The destination of replies. */
export interface ReplySink {
  /** A connection's replies in this turn are `buf[start, end)`; the next `flush` must send them. */
  piece(start: number, end: number): void
  /**
   * Sends every piece, and `buf[start, end)` to the connection whose request is running. Returns the buffer
   * to continue with: `buf` itself if it is free again.
   */
  flush(buf: Uint8Array, start: number, end: number): Uint8Array
  /** Whether a long value of the running request should go to `share`, after a `flush`. */
  readonly wantsShares?: boolean
  share?(value: Uint8Array): void
  /** What a sink that captures has got so far. */
  readonly flushed?: readonly Uint8Array[]
}

/** Takes a copy of a reply. */
export interface ReplyTap {
  /** The buffer is about to be emptied. */
  spills(buf: Uint8Array, end: number): void
}

/**
 * Large enough for the replies of most turns. Measured with 50 clients that each send 16 requests for 100
 * members: at 64 KiB the kernel needs 0.95 us per request, at 256 KiB 0.50, at 512 KiB 0.47.
 */
export const REPLY_BUFFER = 256 * 1024

/** A buffer for a writer, at the beginning or to replace one that its sink has kept. */
export function replyBuffer(): Viewed {
  return viewedBuffer(REPLY_BUFFER)
}

/** The most bytes that frame a short bulk string. */
const AROUND = 10
/** A shorter value is not worth the writes of its own that a share needs. */
const SHARED_MIN = 64 * 1024

const constant = (text: string): Uint8Array => Buffer.from(text, 'latin1')

const OK = constant('+OK\r\n')
const NULL_BULK = constant('$-1\r\n')
const NULL_ARRAY = constant('*-1\r\n')
const NULL3 = constant('_\r\n')
const TRUE = constant('#t\r\n')
const FALSE = constant('#f\r\n')

/** Buffer for a double whose length must be written before it. */
const doubleText = withView(Buffer.alloc(DOUBLE_TEXT_MAX))

/** The saved state of a writer while it captures replies. */
class Aside {
  buf: Viewed = Buffer.alloc(0)
  pos = 0
  start = 0
  mutedAt = -1
  resp3 = false
  sink: ReplySink | null = null
  tap: ReplyTap | null = null
}

/** The reply buffer of the connection whose requests are running. */
export class ReplyWriter {
  buf: Viewed
  pos: number
  /** Where the replies to the current connection begin. */
  private start: number
  /** Where discarded replies begin; -1 while none are discarded. */
  private mutedAt: number
  /** Whether the connection speaks RESP3. */
  resp3: boolean
  /** Number of errors written so far, and the text of the last one: for error statistics and EXEC. */
  errors: number
  lastError: string
  /**
   * Number of bytes that have left the buffer, modulo 2^32: together with `pos` it shows how much was written
   * in the meantime.
   */
  made: number
  tap: ReplyTap | null
  private sink: ReplySink
  /** The state that `capture` has saved. */
  private aside: Aside | null

  constructor(sink: ReplySink, buf: Viewed = replyBuffer()) {
    this.buf = buf
    this.pos = 0
    this.start = 0
    this.mutedAt = -1
    this.resp3 = false
    this.errors = 0
    this.lastError = ''
    this.made = 0
    this.tap = null
    this.sink = sink
    this.aside = null
  }

  /**
   * Until `endCapture`, replies are written into `buf`, of REPLY_BUFFER bytes, from its beginning, and what
   * does not fit is flushed to `sink`. They use the protocol given by `resp3`, and are never discarded. The
   * replies to the client are not affected.
   */
  capture(sink: ReplySink, buf: Viewed, resp3: boolean): void {
    this.aside ??= new Aside()
    const { aside } = this
    aside.buf = this.buf
    aside.pos = this.pos
    aside.start = this.start
    aside.mutedAt = this.mutedAt
    aside.resp3 = this.resp3
    aside.sink = this.sink
    aside.tap = this.tap
    this.tap = null
    this.buf = buf
    this.pos = 0
    this.start = 0
    this.mutedAt = -1
    this.resp3 = resp3
    this.sink = sink
  }

  /** A copy of what has been captured so far. */
  captured(): Uint8Array {
    return Buffer.concat([...(this.sink.flushed ?? []), this.buf.subarray(0, this.pos)])
  }

  /** Returns to the client's own replies. Returns how many bytes of the captured ones are in the buffer. */
  endCapture(): number {
    const { pos } = this
    const aside = this.aside!
    this.buf = aside.buf
    this.pos = aside.pos
    this.start = aside.start
    this.mutedAt = aside.mutedAt
    this.resp3 = aside.resp3
    this.sink = aside.sink!
    this.tap = aside.tap
    return pos
  }

  /** Makes sure that `n` bytes fit, n <= REPLY_BUFFER, by sending the contents of the buffer if necessary. */
  ensure(n: number): void {
    if (this.pos + n > this.buf.length) this.spill()
  }

  /** Sends the contents of the buffer. */
  spill(): void {
    const end = this.mutedAt >= 0 ? this.mutedAt : this.pos
    this.tap?.spills(this.buf, end)
    this.buf = this.sink.flush(this.buf, this.start, end)
    this.made = (this.made + this.pos) | 0
    this.pos = 0
    this.start = 0
    if (this.mutedAt >= 0) this.mutedAt = 0
  }

  /** The current connection's replies that are still in the buffer. */
  get unfinishedBytes(): number {
    return this.pos - this.start
  }

  /** The replies to one connection are complete for now. */
  finish(): void {
    if (this.pos === this.start) return
    this.sink.piece(this.start, this.pos)
    this.start = this.pos
  }

  /** Discards replies until `unmute` (CLIENT REPLY OFF and SKIP, our primary's stream). */
  mute(): void {
    this.mutedAt = this.pos
  }

  /** Ends `mute`; does nothing when replies are not discarded (CLIENT REPLY ON unmutes its own reply). */
  unmute(): void {
    if (this.mutedAt < 0) return
    this.pos = this.mutedAt
    this.mutedAt = -1
  }

  /**
   * Until `endPush`, what is written is not a reply but a push, and is sent even while replies are discarded.
   * Returns whether they are, for `endPush`.
   */
  beginPush(): boolean {
    const { muted } = this
    this.unmute()
    return muted
  }

  /** Returns to replies, which are discarded if they were before. */
  endPush(muted: boolean): void {
    if (muted) this.mute()
  }

  get muted(): boolean {
    return this.mutedAt >= 0
  }

  /** Writes bytes that are already encoded. */
  raw(bytes: Uint8Array): void {
    this.copy(bytes, 0, bytes.length)
  }

  /** Writes `bytes[off, off + len)`, which is already encoded. */
  rawPart(bytes: Uint8Array, off: number, len: number): void {
    this.copy(bytes, off, len)
  }

  ok(): void {
    this.raw(OK)
  }

  /** A simple string, `+text`. */
  status(text: string): void {
    this.ensure(1)
    this.buf[this.pos++] = 43
    this.ascii(text)
    this.line()
  }

  /** An error, `-text`; line ends in the text become spaces. */
  error(text: string): void {
    this.errors++
    this.lastError = text
    this.ascii(`-${text.replace(/[\r\n]/g, ' ')}\r\n`)
  }

  /** A simple integer, within +-2^53. */
  integer(n: number): void {
    if (this.pos + 24 > this.buf.length) this.spill()
    const buf = this.buf
    buf[this.pos++] = 58
    let p = writeInteger(buf, this.pos, n)
    buf[p++] = 13
    buf[p++] = 10
    this.pos = p
  }

  bigInteger(n: bigint): void {
    const near = Number(n)
    if (Number.isSafeInteger(near)) this.integer(near)
    else this.ascii(`:${n}\r\n`)
  }

  /** An integer beyond 64 bits with a sign; in RESP2 a bulk string. */
  bigNumber(n: bigint): void {
    if (this.resp3) this.ascii(`(${n}\r\n`)
    else this.bulkText(String(n))
  }

  /** A bulk string of `bytes[off, off + len)`. */
  bulk(bytes: Uint8Array, off: number, len: number): void {
    if (len < SHORT_BULK && this.pos + len + AROUND <= this.buf.length) {
      const { buf } = this
      const view = viewOf(buf)
      view.setFloat64(this.pos, bulkHeads[len]!, true)
      const pos = this.pos + headBytes(len)
      copyBytes(bytes, off, buf, pos, len)
      view.setUint16(pos + len, LINE_END)
      this.pos = pos + len + 2
      return
    }
    this.header(36, len)
    if (len >= SHARED_MIN && this.sink.wantsShares && !this.muted)
      return this.share(bytes.subarray(off, off + len))
    const { buf, pos } = this
    if (pos + len + 2 <= buf.length) {
      copyBytes(bytes, off, buf, pos, len)
      buf[pos + len] = 13
      buf[pos + len + 1] = 10
      this.pos = pos + len + 2
      return
    }
    this.copy(bytes, off, len)
    this.line()
  }

  private share(value: Uint8Array): void {
    this.spill()
    this.tap?.spills(value, value.length)
    this.sink.share!(value)
    this.made = (this.made + value.length) | 0
    this.line()
  }

  /** Begins a bulk string in pieces: `len` raw bytes follow, and then `endBulk`. */
  beginBulk(len: number): void {
    this.header(36, len)
  }

  endBulk(): void {
    this.line()
  }

  bulkBytes(bytes: Uint8Array): void {
    this.bulk(bytes, 0, bytes.length)
  }

  /** A bulk string of a text, one byte per character (latin1). */
  bulkText(text: string): void {
    this.header(36, text.length)
    this.ascii(text)
    this.line()
  }

  /** A bulk string of a text, as UTF-8. */
  bulkUtf8(text: string): void {
    this.bulkBytes(Buffer.from(text, 'utf8'))
  }

  /** A bulk string of the safe integer n. */
  bulkInteger(n: number): void {
    this.header(36, digits(n))
    this.ensure(20)
    this.pos = writeInteger(this.buf, this.pos, n)
    this.line()
  }

  /** A missing value: a null bulk string, or RESP3's null. */
  null(): void {
    this.raw(this.resp3 ? NULL3 : NULL_BULK)
  }

  nullArray(): void {
    this.raw(this.resp3 ? NULL3 : NULL_ARRAY)
  }

  array(count: number): void {
    this.header(42, count)
  }

  /** A map of `pairs` pairs; in RESP2 a flat array. */
  map(pairs: number): void {
    if (this.resp3) this.header(37, pairs)
    else this.header(42, pairs * 2)
  }

  /** A set; in RESP2 an array. */
  set(count: number): void {
    this.header(this.resp3 ? 126 : 42, count)
  }

  /** Out-of-band data; in RESP2 an array. */
  push(count: number): void {
    this.header(this.resp3 ? 62 : 42, count)
  }

  boolean(value: boolean): void {
    if (this.resp3) this.raw(value ? TRUE : FALSE)
    else this.integer(value ? 1 : 0)
  }

  double(n: number): void {
    if (this.resp3) {
      this.ensure(DOUBLE_TEXT_MAX + 1)
      this.buf[this.pos] = 44
      this.pos = writeDouble(this.buf, this.pos + 1, n)
      this.line()
    } else if (Number.isSafeInteger(n) && !Object.is(n, -0)) this.bulkInteger(n)
    else this.bulk(doubleText, 0, writeDouble(doubleText, 0, n))
  }

  /** A double that was already formatted, as `text[0, len)`. */
  doubleText(text: Uint8Array, len: number): void {
    if (!this.resp3) return this.bulk(text, 0, len)
    this.ascii(',')
    this.copy(text, 0, len)
    this.line()
  }

  /** Text with a three-letter format; in RESP2 a bulk string. `text` is one byte per character. */
  verbatim(format: 'txt' | 'mkd', text: string): void {
    if (!this.resp3) {
      this.bulkText(text)
      return
    }
    this.header(61, text.length + 4)
    this.ascii(`${format}:`)
    this.ascii(text)
    this.line()
  }

  private header(type: number, n: number): void {
    if (this.pos + 24 > this.buf.length) this.spill()
    const buf = this.buf
    let p = this.pos
    buf[p++] = type
    if (n < 10) buf[p++] = 48 + n
    else if (n < 100) {
      const tens = (n / 10) | 0
      buf[p++] = 48 + tens
      buf[p++] = 48 + n - tens * 10
    } else p = writeInteger(buf, p, n)
    buf[p++] = 13
    buf[p++] = 10
    this.pos = p
  }

  private line(): void {
    if (this.pos + 2 > this.buf.length) this.spill()
    this.buf[this.pos++] = 13
    this.buf[this.pos++] = 10
  }

  private ascii(text: string): void {
    let from = 0
    while (from < text.length) {
      if (this.pos === this.buf.length) this.spill()
      const n = Math.min(text.length - from, this.buf.length - this.pos)
      const part = n === text.length ? text : text.slice(from, from + n)
      this.pos = writeLatin1(this.buf, this.pos, part)
      from += n
    }
  }

  private copy(bytes: Uint8Array, off: number, len: number): void {
    let from = off
    const end = off + len
    while (from < end) {
      if (this.pos === this.buf.length) this.spill()
      const n = Math.min(end - from, this.buf.length - this.pos)
      copyBytes(bytes, from, this.buf, this.pos, n)
      this.pos += n
      from += n
    }
  }
}
