/** Bytes that are added at one end and dropped at the other, and always lie in one piece. */
import { copyBytes } from './copy.ts'
import { giveSpare, SPARE_MIN, takeSpare } from './spare-buffers.ts'
import { viewedBuffer } from './view.ts'

const EMPTY = viewedBuffer(0)

export class ByteQueue {
  /** The bytes are `buf[start, end)`. Adding may move them. */
  buf: Buffer & { view: DataView } = EMPTY
  start = 0
  end = 0
  private readonly usesSpares: boolean

  /** @param usesSpares a view of its bytes is then valid only until the next addition or `release` */
  constructor(usesSpares = false) {
    this.usesSpares = usesSpares
  }

  get length(): number {
    return this.end - this.start
  }

  append(bytes: Uint8Array, from: number, to: number): void {
    const at = this.extend(to - from)
    copyBytes(bytes, from, this.buf, at, to - from)
  }

  /** Adds `n` bytes for the caller to fill in; returns their place. */
  extend(n: number): number {
    this.reserve(n)
    this.end += n
    return this.end - n
  }

  /** Makes room for `n` further bytes at once, so that they are not moved while they arrive. */
  reserve(n: number): void {
    if (this.end + n > this.buf.length) this.makeRoom(n)
  }

  private makeRoom(n: number): void {
    const { buf, length } = this
    const needed = 2 * length + n
    if (needed <= buf.length) return this.moveTo(buf)
    const isLarge = this.usesSpares && needed >= SPARE_MIN
    const size = isLarge ? Math.max(length + n, 2 * length, SPARE_MIN) : needed + (n >> 1) + 64
    this.moveTo(takeSpare(size))
    if (this.usesSpares) giveSpare(buf)
  }

  /** If it is empty, passes a buffer of at least that size on to other queues. */
  release(least: number = SPARE_MIN): void {
    if (this.buf.length >= least && this.end === 0) this.dispose()
  }

  /** Drops all bytes, and passes its buffer on. No view of it may be in use. */
  dispose(): void {
    giveSpare(this.buf)
    this.buf = EMPTY
    this.start = this.end = 0
  }

  drop(n: number): void {
    this.start += n
    if (this.start === this.end) this.start = this.end = 0
  }

  dropLast(n: number): void {
    this.end -= n
    this.drop(0)
  }

  /** Lets go of the buffer, which is too large or has a new owner. */
  renew(): void {
    this.moveTo(this.length === 0 ? EMPTY : viewedBuffer(this.length))
  }

  /** Gives back most of the memory that a burst has left unused. */
  shrink(): void {
    if (this.buf.length > 4096 + 8 * this.length) this.renew()
  }

  private moveTo(buf: ByteQueue['buf']): void {
    const { length } = this
    copyBytes(this.buf, this.start, buf, 0, length)
    this.buf = buf
    this.start = 0
    this.end = length
  }
}
