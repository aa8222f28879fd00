/**
 * Random elements of a collection, drawn with repetition, as many as the client asks for (SRANDMEMBER,
 * HRANDFIELD and ZRANDMEMBER with a negative count). The count is independent of the collection's size and
 * unbounded, so a long reply is made in pieces (`large-replies.ts`). When the collection is about to change,
 * the reply takes a copy no larger than the collection: an urn, which holds each element's reply once, and
 * draws from that. Many draws from a packed value use an urn from the start, because it is faster.
 */
import type { Random } from '../../../shared/ports/random.ts'
import { ReplyWriter } from '../../../shared/resp/reply-writer.ts'
import { LARGE, type ValueOwner } from '../../values/value-owner.ts'
import type { Values } from '../../values/values.ts'
import { PIECE_BYTES, PIECE_ELEMENTS, type Producer } from './large-replies.ts'

/** The most draws in a transaction, and about how many bytes of them: its reply is made at once. */
export const MOST_AT_ONCE = 1024 * 1024
export const MOST_BYTES_AT_ONCE = 512 * 1024 * 1024

/**
 * When this many draws of a piece hit expired fields, few others are left: the reply then draws from an urn.
 */
const MISSES = (PIECE_ELEMENTS / 16) * 15

/** So many draws take less time than making an urn. */
const FEW_DRAWS = 64

/** Base class; each kind of collection has a subclass. */
export abstract class Draws implements Producer {
  /** Approximate beyond 2^53. */
  readonly count: number
  /** The number of elements in the reply's header. */
  private readonly announced: bigint
  private readonly random: Random
  private left: number
  private urn: Urn | null = null

  /** `announced`: how many elements the reply has, which may be several per draw. */
  constructor(count: bigint, announced: bigint, random: Random) {
    this.count = Number(count)
    this.announced = announced
    this.random = random
    this.left = this.count
  }

  /** Opens the value; returns the number of its elements. */
  protected abstract open(values: Values, owner: ValueOwner): number
  /** Moves to a random element of the open value. */
  protected abstract draw(values: Values, random: Random): void
  /** Moves to the element at a position, like `walk` of the value classes. */
  protected abstract walk(values: Values, position: number): number
  /**
   * Writes the current element to the reply; returns its size in bytes, or -1 when it must not be drawn (an
   * expired field).
   */
  protected abstract reply(values: Values, reply: ReplyWriter): number

  head(reply: ReplyWriter): void {
    if (this.announced <= Number.MAX_SAFE_INTEGER) reply.array(Number(this.announced))
    else reply.raw(Buffer.from(`*${this.announced}\r\n`))
  }

  /** Makes all of the reply except its header. */
  finish(values: Values, owner: ValueOwner, reply: ReplyWriter): void {
    while (this.step(values, owner, reply));
  }

  step(values: Values, owner: ValueOwner, reply: ReplyWriter): boolean {
    if (this.urn === null) {
      const length = this.open(values, owner)
      const packed = (owner.records.meta & LARGE) === 0
      if (packed && this.left > Math.max(length, FEW_DRAWS)) this.fill(values, reply.resp3)
    }
    let misses = 0
    for (let n = 0, bytes = 0; n < PIECE_ELEMENTS && bytes < PIECE_BYTES; n++) {
      const written = this.urn === null ? this.drawOpen(values, reply) : this.urn.draw(this.random, reply)
      if (written < 0) {
        misses++
        continue
      }
      bytes += written
      if (--this.left <= 0) return false
    }
    if (misses >= MISSES) this.fill(values, reply.resp3)
    return true
  }

  private drawOpen(values: Values, reply: ReplyWriter): number {
    this.draw(values, this.random)
    return this.reply(values, reply)
  }

  /** See `Producer`: a few remaining draws are made at once, which costs less than copying the value. */
  detach(values: Values, owner: ValueOwner, resp3: boolean): boolean {
    if (this.urn === null) {
      if (this.open(values, owner) >= this.left) return false
      this.fill(values, resp3)
    }
    return true
  }

  /** Copies what the reply needs from the packed value that `owner` holds. */
  take(values: Values, owner: ValueOwner, resp3: boolean): void {
    this.open(values, owner)
    this.fill(values, resp3)
  }

  private fill(values: Values, resp3: boolean): void {
    const { urn, writer } = filling.begin(resp3)
    for (let p = this.walk(values, 0); p >= 0; p = this.walk(values, p)) {
      if (this.reply(values, writer) >= 0) urn.add(filling.written + writer.pos)
    }
    this.urn = filling.end()
  }
}

/** The replies of all elements of a value, one after the other. */
class Urn {
  bytes: Uint8Array = NOTHING
  /** Where each reply ends; the first `count` entries are in use. */
  private ends = new Float64Array(128)
  private count = 0

  add(end: number): void {
    if (this.count === this.ends.length) {
      const grown = new Float64Array(this.count * 2)
      grown.set(this.ends)
      this.ends = grown
    }
    this.ends[this.count++] = end
  }

  /** Writes the reply of a random element; returns its size in bytes. */
  draw(random: Random, reply: ReplyWriter): number {
    const i = random.below(this.count)
    const from = i === 0 ? 0 : this.ends[i - 1]!
    const length = this.ends[i]! - from
    reply.rawPart(this.bytes, from, length)
    return length
  }
}

const NOTHING: Uint8Array = Buffer.alloc(0)

/** Fills one urn at a time. */
class Filling {
  urn = new Urn()
  /** Bytes that have left the writer's buffer. */
  written = 0
  readonly writer: ReplyWriter
  private pieces: Uint8Array[] = []

  constructor() {
    this.writer = new ReplyWriter({
      piece() {},
      flush: (buf, start, end) => {
        this.pieces.push(Buffer.from(buf.subarray(start, end)))
        this.written += end - start
        return buf
      },
    })
  }

  begin(resp3: boolean): this {
    this.urn = new Urn()
    this.written = 0
    this.pieces = []
    this.writer.resp3 = resp3
    return this
  }

  end(): Urn {
    this.writer.spill()
    const { urn } = this
    urn.bytes = this.pieces.length === 1 ? this.pieces[0]! : Buffer.concat(this.pieces)
    this.pieces = []
    return urn
  }
}

const filling = new Filling()
