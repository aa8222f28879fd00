/**
 * Parses the replies of servers and sentinels (RESP2) as their bytes arrive: strings are latin1, errors have
 * a type of their own.
 *
 * A peer may be any program that listens on the port, so its output is limited: nesting, values and bytes of
 * one reply. redis-parser, which Node clients use, has no limits and decodes UTF-8.
 */
import type { Reply } from './reply.ts'

export interface ReplyLimits {
  readonly replyBytes: number
  /** Of a simple string or an error; 64 KiB if missing. */
  readonly lineBytes?: number
}

/**
 * The most values in one reply: an incomplete reply is parsed again with each chunk, so parsing it must be
 * cheap.
 */
const VALUES_MAX = 10_000
const DEPTH_MAX = 8
const LINE_MAX_BYTES = 64 * 1024

const CR = 13
const MORE = Symbol('more')

/** The peer does not speak the protocol. */
export class ReplyProtocolError extends Error {}

export class ReplyParser {
  private readonly limits: ReplyLimits
  private readonly reply: (reply: Reply) => void
  private buf: Buffer
  private pos: number
  /** Number of values in the current reply. */
  private values: number

  /** `reply` is called for each complete reply, during `feed`. */
  constructor(limits: ReplyLimits, reply: (reply: Reply) => void) {
    this.limits = limits
    this.reply = reply
    this.buf = Buffer.alloc(0)
    this.pos = 0
    this.values = 0
  }

  /**
   * Parses `chunk[0, n)`, which may be overwritten afterwards.
   * @throws ReplyProtocolError, after which the parser cannot be used any more
   */
  feed(chunk: Uint8Array, n: number): void {
    this.buf = Buffer.concat([this.buf, chunk.subarray(0, n)])
    this.pos = 0
    let start = 0
    while (start < this.buf.length) {
      this.values = 0
      const value = this.value(0)
      const end = value === MORE ? this.buf.length : this.pos
      if (end - start > this.limits.replyBytes) throw new ReplyProtocolError('reply too large')
      if (value === MORE) break
      start = this.pos
      this.reply(value)
    }
    this.buf = this.buf.subarray(start)
  }

  private value(depth: number): Reply | typeof MORE {
    if (++this.values > VALUES_MAX) throw new ReplyProtocolError('too many values in one reply')
    const type = this.buf[this.pos]
    const line = this.line()
    if (line === MORE) return MORE
    switch (type) {
      case 0x2b: // +
        return line
      case 0x2d: // -
        return { error: line }
      case 0x3a: // :
        return integer(line)
      case 0x24: // $
        return this.bulk(integer(line))
      case 0x2a: // *
        return this.array(integer(line), depth)
      default:
        throw new ReplyProtocolError(`unexpected byte 0x${(type ?? 0).toString(16).padStart(2, '0')}`)
    }
  }

  /** The rest of the line after its type character. */
  private line(): string | typeof MORE {
    const end = this.buf.indexOf(CR, this.pos)
    if (end < 0 || end + 1 >= this.buf.length) {
      if (this.buf.length - this.pos > (this.limits.lineBytes ?? LINE_MAX_BYTES))
        throw new ReplyProtocolError('line too long')
      return MORE
    }
    const line = this.buf.toString('latin1', this.pos + 1, end)
    this.pos = end + 2
    return line
  }

  private bulk(length: number): string | null | typeof MORE {
    if (length < 0) return null
    if (length > this.limits.replyBytes) throw new ReplyProtocolError('bulk string too large')
    const end = this.pos + length
    if (end + 2 > this.buf.length) return MORE
    const text = this.buf.toString('latin1', this.pos, end)
    this.pos = end + 2
    return text
  }

  private array(count: number, depth: number): Reply[] | null | typeof MORE {
    if (count < 0) return null
    if (depth === DEPTH_MAX) throw new ReplyProtocolError('arrays nested too deeply')
    const elements: Reply[] = []
    for (let i = 0; i < count; i++) {
      if (this.pos >= this.buf.length) return MORE
      const element = this.value(depth + 1)
      if (element === MORE) return MORE
      elements.push(element)
    }
    return elements
  }
}

function integer(text: string): number {
  if (!/^[+-]?\d{1,19}$/.test(text)) throw new ReplyProtocolError(`'${text.slice(0, 32)}' is no number`)
  return Number(text)
}
