/**
 * An incremental parser of requests: RESP arrays of bulk strings, and inline commands. It locates the
 * arguments without copying them. Only when a request spans several reads are bytes copied: the incomplete
 * part moves to a buffer of the connection, parsing resumes where it stopped, and a large argument is never
 * scanned or copied twice (the buffer doubles). Limits and error texts are Redis's.
 */
import { parseInt64 } from '../bytes/integer.ts'
import { giveSpare, takeSpare } from '../bytes/spare-buffers.ts'
import { latin1 } from '../bytes/text.ts'
import { splitArgs } from '../config/split-args.ts'
import { Args } from './args.ts'

/** Results of `next`. */
export const MORE = 0
export const REQUEST = 1
export const BAD = 2

/** How many numbers `skim` returns per request. */
export const SKIMMED = 8

/** Another result of `nextInline`: a line without words. */
const BLANK = 3

const INLINE_MAX = 65536
const UNAUTHENTICATED_ARGS = 10
const UNAUTHENTICATED_BULK = 16384
const UNAUTHENTICATED_HELD = 1024 * 1024
const HOLD_KEEP = 32768
/** The most room for the rest of a long argument, and that for the options which usually follow it. */
const AHEAD_MAX = 4 << 20
const AFTER_BULK = 256
/** It is made when so much has arrived, which is more than a sender holds without a permit. */
const UNDER_WAY = 128 * 1024
/** Number of arguments whose positions keep their room between requests. */
const ARGS_KEEP = 65536

const EMPTY: Uint8Array = Buffer.alloc(0)

/**
 * The parser of one connection: call `feed` with a chunk, then `next` until it returns MORE, then `retain`.
 */
export class RequestParser {
  readonly args: Args
  /** The error text without `ERR `, after `next` has returned BAD. */
  error: string
  /** False: a request may have at most 10 arguments of 16 KiB. */
  authenticated: boolean
  /** The largest argument in bytes (proto-max-bulk-len). */
  maxBulk: number
  /** Bytes of the requests that wait for EXEC; the engine counts them. */
  queued: number
  private buf: Uint8Array
  private pos: number
  private end: number
  /** Number of arguments of the current request still to come; 0 between requests. */
  private remaining: number
  /** Length of the current argument, or -1 while unknown. */
  private bulk: number
  private hold: Uint8Array
  private held: number

  constructor() {
    this.args = new Args()
    this.error = ''
    this.authenticated = true
    this.maxBulk = 512 * 1024 * 1024
    this.queued = 0
    this.buf = EMPTY
    this.pos = 0
    this.end = 0
    this.remaining = 0
    this.bulk = -1
    this.hold = EMPTY
    this.held = 0
  }

  /** Bytes of an incomplete request that are held between reads. */
  heldBytes(): number {
    return this.held
  }

  /** Those of its current argument that have not arrived. */
  missingBytes(): number {
    return this.remaining > 0 && this.bulk > 0 ? this.pos + this.bulk + 2 - this.end : 0
  }

  /**
   * Whether the requests that have not run yet take more than `limit` bytes (client-query-buffer-limit), or
   * more than 1 MiB without authentication.
   */
  exceeds(limit: number): boolean {
    const bytes = this.held + this.queued
    return bytes > limit || (bytes > UNAUTHENTICATED_HELD && !this.authenticated)
  }

  /** Size of the buffer that holds them, which is the memory cost of the connection. */
  heldCapacity(): number {
    return this.hold.length
  }

  /** Number of received bytes that are still held: the running request, and everything after it. */
  kept(): number {
    return this.end
  }

  /** Bytes received but not yet parsed. */
  unparsed(): number {
    return this.end - this.pos
  }

  /** The first byte of the next request, or `*` when one has begun; -1 before any has arrived. */
  peek(): number {
    if (this.remaining > 0) return 42
    return this.pos < this.end ? this.buf[this.pos]! : -1
  }

  /** Skips bytes between two requests. */
  pass(bytes: number): void {
    this.pos += bytes
  }

  /** Takes `chunk[0, n)`. The chunk must not change until `retain` has been called. */
  feed(chunk: Uint8Array, n: number): void {
    if (this.held === 0) {
      this.buf = chunk
      this.pos = 0
      this.end = n
      return
    }
    this.grow(this.held + n)
    this.hold.set(chunk.subarray(0, n), this.held)
    this.held += n
    this.buf = this.hold
    this.end = this.held
  }

  /** Copies the bytes that `next` could not finish, so that the chunk given to `feed` may be reused. */
  retain(): void {
    const from = this.remaining > 0 ? this.args.start : this.pos
    const rest = this.end - from
    if (rest === 0) {
      this.held = 0
      if (this.hold.length > HOLD_KEEP) {
        this.args.buf = EMPTY
        giveSpare(this.hold)
        this.hold = EMPTY
        if (this.args.off.length > ARGS_KEEP) Object.assign(this.args, new Args())
      }
    } else if (this.buf === this.hold) {
      if (from > 0) this.hold.copyWithin(0, from, this.end)
      this.held = rest
      this.shift(from)
    } else {
      const tail = this.buf.subarray(from, this.end)
      this.held = 0
      this.shift(from)
      this.grow(rest)
      this.hold.set(tail)
      this.held = rest
    }
    this.buf = this.hold
    this.end = this.held
    if (rest === 0) this.pos = 0
  }

  /**
   * Continues to parse: returns REQUEST (see `args`), MORE (needs another chunk) or BAD (see `error`; the
   * connection must be closed, and a further call says the same).
   */
  next(): number {
    const args = this.args
    const buf = this.buf
    const end = this.end
    let p = this.pos
    // A loop, because any number of empty requests (blank lines, `*0`) may precede a real one.
    while (this.remaining === 0) {
      if (p >= end) return MORE
      if (buf[p] !== 42) {
        const found = this.nextInline()
        if (found !== BLANK) return found
        p = this.pos
        continue
      }
      // Fast path for the usual form, "*<1 to 9>\r\n"; anything else takes the general path.
      let q = p + 4
      const count = q <= end && buf[p + 2] === 13 ? buf[p + 1]! - 48 : 0
      if (count > 0 && count <= 9) this.remaining = count
      else q = this.header(p)
      if (q <= 0) return q === 0 ? MORE : BAD
      args.argc = 0
      args.start = p
      p = q
      if (this.remaining === 0) this.pos = p
      this.bulk = -1
      if (this.remaining > args.off.length) args.reserve(Math.min(this.remaining, 1024))
    }
    args.buf = buf
    let remaining = this.remaining
    let bulk = this.bulk
    while (remaining > 0) {
      if (bulk < 0) {
        // Fast path for the usual form, "$<one to four digits>\r\n"; anything else takes the general path.
        let c = p + 6 < end && buf[p] === 36 ? buf[p + 1]! - 48 : -1
        if (c > 0 && c <= 9) {
          let q = p + 2
          bulk = c
          while ((c = buf[q]! - 48) >= 0 && c <= 9 && q < p + 5) {
            bulk = bulk * 10 + c
            q++
          }
          if (buf[q] === 13) p = q + 2
          else bulk = -1
        }
        if (bulk < 0 || !this.authenticated || bulk > this.maxBulk) {
          if (bulk >= 0) p = this.backToLength(p)
          this.remaining = remaining
          const q = this.bulkHeader(p)
          if (q <= 0) {
            this.pos = p
            this.bulk = -1
            return q === 0 ? MORE : BAD
          }
          bulk = this.bulk
          p = q
        }
      }
      if (p + bulk + 2 > end) {
        this.pos = p
        this.remaining = remaining
        this.bulk = bulk
        return MORE
      }
      const i = args.argc
      if (i === args.off.length) args.reserve(i + 1)
      args.off[i] = p
      args.len[i] = bulk
      args.argc = i + 1
      p += bulk + 2
      bulk = -1
      remaining--
    }
    this.remaining = 0
    this.bulk = -1
    this.pos = p
    args.end = p
    return REQUEST
  }

  /**
   * Examines complete requests in the plain form that are still to come, at most `most`, without changing
   * anything. For each it stores SKIMMED numbers in `found`: offset and length, in the bytes fed, of
   * arguments 0 to 3 (length -1 for a missing one). Returns the number of requests.
   */
  skim(found: Int32Array, most: number): number {
    const { buf, end } = this
    if (this.remaining > 0) return 0
    let p = this.pos
    let count = 0
    for (; count < most; count++) {
      const argc = p + 3 < end && buf[p] === 42 && buf[p + 2] === 13 ? buf[p + 1]! - 48 : 0
      if (argc < 1 || argc > 9) break
      p += 4
      const at = count * SKIMMED
      found[at + 3] = found[at + 5] = found[at + 7] = -1
      for (let i = 0; i < argc; i++) {
        // As in `next`: "$<one to four digits>\r\n".
        let length = p + 6 < end && buf[p] === 36 ? buf[p + 1]! - 48 : -1
        if (length < 0 || length > 9) return count
        let q = p + 2
        for (let c = buf[q]! - 48; c >= 0 && c <= 9 && q < p + 5; c = buf[q]! - 48) {
          length = length * 10 + c
          q++
        }
        p = q + 2
        if (buf[q] !== 13 || p + length + 2 > end) return count
        if (i < 4) {
          found[at + 2 * i] = p
          found[at + 2 * i + 1] = length
        }
        p += length + 2
      }
    }
    return count
  }

  /** The bytes to which offsets in `args` and `skim` refer. */
  get bytes(): Uint8Array {
    return this.buf
  }

  /** From the position just after a length line back to its `$`. */
  private backToLength(p: number): number {
    let q = p - 3
    while (this.buf[q] !== 36) q--
    return q
  }

  /**
   * Parses `*<count>\r\n` at `p`; sets `remaining`. Returns the position after it, 0 for MORE, -1 for BAD.
   */
  private header(p: number): number {
    const line = this.line(p, 'too big mbulk count string')
    if (line <= 0) return line
    let count = canonical(this.buf, p + 1, line)
    // An empty request, too, whatever the negative count.
    if (Number.isNaN(count) && (parseInt64(this.buf, p + 1, line - p - 1) ?? 0n) < 0n) count = 0
    if (Number.isNaN(count) || count > 0x7fffffff) return this.bad('invalid multibulk length')
    if (count > UNAUTHENTICATED_ARGS && !this.authenticated) {
      return this.bad('unauthenticated multibulk length')
    }
    this.remaining = count > 0 ? count : 0
    return line + 2
  }

  /** Parses `$<length>\r\n` at `p`; sets `bulk`. Returns the position after it, 0 for MORE, -1 for BAD. */
  private bulkHeader(p: number): number {
    const line = this.line(p, 'too big bulk count string')
    if (line <= 0) return line
    const first = this.buf[p]!
    if (first !== 36) return this.bad(`expected '$', got '${String.fromCharCode(first)}'`)
    const length = canonical(this.buf, p + 1, line)
    if (Number.isNaN(length) || length < 0 || length > this.maxBulk) return this.bad('invalid bulk length')
    if (length > UNAUTHENTICATED_BULK && !this.authenticated) return this.bad('unauthenticated bulk length')
    this.bulk = length
    return line + 2
  }

  /**
   * Position of the `\r` that ends the line at `p`, if the `\n` has also arrived; else 0, or -1 when the line
   * is too long.
   */
  private line(p: number, tooLong: string): number {
    const at = this.buf.indexOf(13, p)
    if (at < 0 || at >= this.end) return this.end - p > INLINE_MAX ? this.bad(tooLong) : 0
    return at + 1 < this.end ? at : 0
  }

  private bad(reason: string): number {
    this.error = `Protocol error: ${reason}`
    return -1
  }

  private nextInline(): number {
    const at = this.buf.indexOf(10, this.pos)
    if (at < 0 || at >= this.end) {
      if (this.end - this.pos > INLINE_MAX) {
        this.bad('too big inline request')
        return BAD
      }
      return MORE
    }
    const from = this.pos
    const stop = at > from && this.buf[at - 1] === 13 ? at - 1 : at
    this.pos = at + 1
    const args = this.args
    args.start = 0
    args.end = 0
    if (!this.plainWords(from, stop)) {
      const words = splitArgs(latin1(this.buf, from, stop - from))
      if (words === null) {
        this.pos = from
        this.bad('unbalanced quotes in request')
        return BAD
      }
      const made = Args.of(...words)
      args.argc = 0
      args.reserve(made.argc)
      args.buf = made.buf
      args.off.set(made.off.subarray(0, made.argc))
      args.len.set(made.len.subarray(0, made.argc))
      args.argc = made.argc
    }
    return args.argc === 0 ? BLANK : REQUEST
  }

  /**
   * Locates the words of the line `[from, to)`; false when it contains something that only `splitArgs` can
   * parse.
   */
  private plainWords(from: number, to: number): boolean {
    const args = this.args
    const buf = this.buf
    args.buf = buf
    args.argc = 0
    let start = -1
    for (let p = from; p < to; p++) {
      const c = buf[p]!
      if (c === 34 || c === 39 || c === 0 || c === 11 || c === 12) return false
      if (c === 32 || c === 9 || c === 13) {
        if (start >= 0) this.word(start, p)
        start = -1
      } else if (start < 0) start = p
    }
    if (start >= 0) this.word(start, to)
    return true
  }

  private word(start: number, end: number): void {
    const args = this.args
    const i = args.argc
    if (i === args.off.length) args.reserve(i + 1)
    args.off[i] = start
    args.len[i] = end - start
    args.argc = i + 1
  }

  private grow(needed: number): void {
    if (needed <= this.hold.length) return
    const isUnderWay = this.bulk > 0 && needed > UNDER_WAY
    const whole = isUnderWay ? Math.min(this.pos + this.bulk + AFTER_BULK, needed + AHEAD_MAX) : 0
    const next = takeSpare(Math.max(whole, needed, Math.min(this.hold.length * 2, 1 << 30), 1024))
    next.set(this.hold.subarray(0, this.held))
    giveSpare(this.hold)
    this.hold = next
  }

  /** Subtracts `by` from every position, after the bytes were moved. */
  private shift(by: number): void {
    this.pos -= by
    if (this.remaining === 0) return
    const args = this.args
    args.start -= by
    for (let i = 0; i < args.argc; i++) args.off[i]! -= by
  }
}

/** The canonical integer in `buf[from, to)`: no plus sign, no leading zero; NaN otherwise. */
function canonical(buf: Uint8Array, from: number, to: number): number {
  let i = from
  const negative = buf[i] === 45
  if (negative) i++
  if (i >= to || to - i > 15) return Number.NaN
  if (buf[i] === 48 && (to - i > 1 || negative)) return Number.NaN
  let n = 0
  for (; i < to; i++) {
    const c = buf[i]! - 48
    if (c < 0 || c > 9) return Number.NaN
    n = n * 10 + c
  }
  return negative ? -n : n
}
